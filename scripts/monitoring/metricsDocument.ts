/** docs/reference/metrics.md. Pure. */
import { assert } from '../../base/assert.ts';
import { METRIC_NOTES, METRIC_SECTIONS } from './metricSections.ts';
import type { MetricSection } from './metricSections.ts';
import type { RegisteredMetric } from './registeredMetrics.ts';

const LEADER_ONLY = ', reported by the metadata leader only';
const INTRODUCTION = `# Metrics reference

Generated from the code by \`npm run monitoring\`. [Monitoring](../monitoring.md) sets up Prometheus, and [Health checks](../monitoring.md#key-metrics) says what to watch.

Nodes serve \`/metrics\` on their HTTP port (9191), and the operator on port 8080. A histogram has the series \`NAME_bucket\`, \`NAME_sum\` and \`NAME_count\`.
*Leader only* marks a value for the whole cluster that only the metadata leader reports.
`;

/** Renders the reference. */
export function metricsDocument(metrics: readonly RegisteredMetric[]): string {
  const names = new Set(metrics.map(({ name }) => name));
  for (const name of Object.keys(METRIC_NOTES))
    assert(names.has(name), `metricSections.ts has a note for the unknown metric ${name}`);
  const bySection = Map.groupBy(metrics, sectionOf);
  const lines = METRIC_SECTIONS.flatMap((section) => [
    `## ${section.title}\n`,
    ...(section.introduction === undefined ? [] : [`${section.introduction}\n`]),
    '| Metric | Type | Labels | Meaning |',
    '|---|---|---|---|',
    ...(bySection.get(section) ?? []).map(rowOf),
    '',
  ]);
  return [INTRODUCTION, ...lines].join('\n');
}

function sectionOf({ name }: RegisteredMetric): MetricSection {
  const section = METRIC_SECTIONS.find(({ names }) => names.test(name));
  assert(section !== undefined, `metricSections.ts has no section for ${name}`);
  return section;
}

function rowOf({ name, type, labelNames, help }: RegisteredMetric): string {
  const labels = labelNames.map((label) => `\`${label}\``).join(', ');
  const sentences = [help.replace(LEADER_ONLY, '').replace(/\.?$/, '.')];
  if (METRIC_NOTES[name] !== undefined) sentences.push(METRIC_NOTES[name]);
  if (help.includes(LEADER_ONLY)) sentences.push('*Leader only.*');
  return `| \`${name}\` | ${type} | ${labels} | ${sentences.join(' ')} |`;
}
