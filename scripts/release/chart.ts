/** Packages the Helm chart and renders the install manifests. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { parse, parseDocument } from 'yaml';
import { cacheRoot, isBuilt, makeWhole } from '../tools/cache.ts';
import { run } from '../tools/commands.ts';
import { HELM, fetchHelm } from '../tools/helm.ts';

/** The chart's source. */
const CHART = path.resolve(import.meta.dirname, '..', '..', 'helm', 'walrus');

/** Returns the path of the helm version that the tests use, and fetches it on first use. */
export async function pinnedHelm(): Promise<string> {
  if (process.arch !== 'x64') throw new Error('The pinned helm is for x64: pass --helm PATH');
  const folder = path.join(cacheRoot(process.env), `helm-${HELM.version}`);
  if (!(await isBuilt(folder)))
    await makeWhole(folder, async (work) => {
      fs.mkdirSync(path.join(work, 'bin'));
      await fetchHelm(work);
    });
  return path.join(folder, 'bin', 'helm');
}

/** Returns the default image repository of a chart folder or archive. */
export async function repositoryOf(helm: string, chart: string): Promise<string> {
  const values = await run(helm, ['show', 'values', chart]);
  return (parse(values) as { image: { repository: string } }).image.repository;
}

/** Packages the chart in `work`, with `repository` as its default. @returns The archive. */
export async function packChart(helm: string, repository: string, work: string): Promise<string> {
  const copy = path.join(work, 'chart-source');
  const out = path.join(work, 'chart');
  fs.cpSync(CHART, copy, { recursive: true });
  const file = path.join(copy, 'values.yaml');
  const values = parseDocument(fs.readFileSync(file, 'utf8'));
  values.setIn(['image', 'repository'], repository);
  fs.writeFileSync(file, values.toString());
  await run(helm, ['package', copy, '--destination', out]);
  const [name = ''] = fs.readdirSync(out);
  return path.join(out, name);
}

/** Returns the CRDs. They have a file of their own, because deleting them deletes every cluster. */
export function renderDefinitions(helm: string, chart: string): Promise<string> {
  return run(helm, ['show', 'crds', chart]);
}

/** Renders the operator for `kubectl apply`. */
export function renderManifest(helm: string, chart: string): Promise<string> {
  const flags = ['--namespace=walrus-system', '--skip-tests'];
  return run(helm, ['template', 'walrus', chart, ...flags]);
}
