import { beforeAll, describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import path from 'node:path';
import { ERROR_CODES } from '../../base/errors.ts';
import { Registry } from 'prom-client';
import { PrometheusMetrics } from '../../node/io/metrics/metrics.ts';
import { CONDITION_REASONS } from '../../operator/api/conditions.ts';
import type { ConditionType } from '../../operator/api/conditions.ts';
import { clusterAlerts, operatorAlerts } from '../../operator/desired/alerts.ts';
import { knownMetrics, problemsOf, selectorsOf } from './testing/knownMetrics.ts';
import type { KnownMetrics } from './testing/knownMetrics.ts';

const ROOT = path.resolve(__dirname, '..', '..');
const RUNBOOK = 'https://git.example.com/walrus/docs/operations.md';
const RULES = [...clusterAlerts(null, RUNBOOK), ...operatorAlerts(RUNBOOK)].flatMap(
  ({ rules }) => rules,
);
const SELECTORS = RULES.flatMap(({ expr }) => selectorsOf(expr));

function read(file: string): string {
  return fs.readFileSync(path.join(ROOT, 'docs', file), 'utf8');
}

/** The values that the alerts ask a label of a metric for. */
function valuesOf(metric: string, label: string): readonly string[] {
  return SELECTORS.filter((selector) => selector.metric === metric)
    .flatMap(({ matchers }) => matchers.filter((matcher) => matcher.label === label))
    .flatMap(({ value }) => value.split('|'));
}

describe('the alerts', () => {
  let known: KnownMetrics;

  beforeAll(() => {
    known = knownMetrics();
  });

  test.each(RULES)('$alert queries only existing metrics', ({ expr }) => {
    expect(problemsOf(expr, known)).toEqual([]);
  });

  test('fail the check if they query unknown metrics', () => {
    expect(problemsOf('walrus_raft_leader == 0', known)).toEqual(['no metric walrus_raft_leader']);
    expect(problemsOf('sum by (topic) (walrus_replicas{status="open"})', known)).toEqual([
      'walrus_replicas has no label status',
      'nothing has the label topic',
    ]);
  });

  test.each([
    ['rate(walrus_raft_term[5m])', 'walrus_raft_term is a gauge'],
    [
      'sum by (pod) (increase(walrus_replicas{state="open"}[5m])) > 0',
      'walrus_replicas is a gauge',
    ],
    ['walrus_errors_total > 0', 'walrus_errors_total is a counter'],
    ['delta(walrus_sync_seconds_count[5m])', 'walrus_sync_seconds_count is a counter'],
  ])('fail the check with %s', (expr, problem) => {
    expect(problemsOf(expr, known)).toEqual([expect.stringContaining(problem)]);
  });

  test.each(['deriv(walrus_raft_term[5m])', 'max_over_time(walrus_connections[1h])'])(
    'may query %s',
    (expr) => {
      expect(problemsOf(expr, known)).toEqual([]);
    },
  );

  test('use only existing error codes whose counters start at zero', async () => {
    const registry = new Registry();
    new PrometheusMetrics(registry);
    const text = await registry.metrics();
    const codes = valuesOf('walrus_errors_total', 'code');
    expect(codes.length).toBeGreaterThan(0);
    for (const code of codes) {
      expect(Object.keys(ERROR_CODES)).toContain(code);
      expect(text).toContain(`code="${code}"} 0`);
    }
  });

  test('use only existing conditions and reasons', () => {
    const types = valuesOf('walrus_operator_cluster_condition', 'type');
    expect(types.length).toBeGreaterThan(0);
    for (const type of types) expect(Object.keys(CONDITION_REASONS)).toContain(type);
    const reasons = types.flatMap((type) => Object.keys(CONDITION_REASONS[type as ConditionType]));
    for (const reason of valuesOf('walrus_operator_cluster_condition', 'reason'))
      expect(reasons).toContain(reason);
  });
});

describe('docs/operations.md', () => {
  const entries = read('operations.md')
    .split(/^## (?=Walrus)/m)
    .slice(1);

  test('has an entry for each alert, where its link leads, and no other', () => {
    const headings = entries.map((entry) => entry.split('\n')[0]?.trim() ?? '');
    expect(headings).toEqual(RULES.map(({ alert }) => alert));
    const anchors = headings.map((heading) => `${RUNBOOK}#${heading.toLowerCase()}`);
    expect(RULES.map(({ annotations }) => annotations['runbook_url'])).toEqual(anchors);
  });

  test.each(entries)('says what it means, where to look, what to do: %s', (entry) => {
    expect(entry).toMatch(/\nMeans: .+\n(?:.+\n)*\nLook: .+\n(?:.+\n)*\nDo: .+/);
  });

  test('queries only existing metrics', () => {
    const known = knownMetrics();
    const queries = [...read('operations.md').matchAll(/`([^`\n]*\(walrus_[^`\n]*)`/g)];
    expect(queries.length).toBeGreaterThan(0);
    for (const [, query = ''] of queries) expect(problemsOf(query, known)).toEqual([]);
  });

  test('uses only existing commands', () => {
    const commands = new Set(
      [...read('reference/cli.md').matchAll(/^### (.+)$/gm)].map(([, name]) => name),
    );
    const groups = new Set([...commands].map((name) => name?.split(' ')[0]));
    const used = [
      ...read('operations.md').matchAll(/(?:^|[`] *|-- )walrus ([a-z-]+)(?: ([a-z-]+))?/gm),
    ];
    expect(used.length).toBeGreaterThan(10);
    for (const [, first = '', second = ''] of used) {
      expect(groups).toContain(first);
      if (!commands.has(first)) expect(commands).toContain(`${first} ${second}`);
    }
  });
});
