/** CPU profiles of running nodes, of any release. */
import fs from 'node:fs';
import type { Profiler } from 'node:inspector';
import path from 'node:path';
import process from 'node:process';
import { waitFor } from '../../scripts/tools/wait.ts';

const WRITTEN_MS_MAX = 60_000;
const SUMMARY_LINES = 60;

/** Flags of Node.js with which SIGUSR2 starts a profile, and the next one writes it. */
export function profilerFlags(directory: string): string[] {
  const source = `
    import fs from 'node:fs';
    import { Session } from 'node:inspector';
    const file = ${JSON.stringify(directory + path.sep)} + process.pid;
    const session = new Session();
    session.connect();
    session.post('Profiler.enable');
    let isOn = false;
    process.on('SIGUSR2', () => {
      isOn = !isOn;
      if (isOn) session.post('Profiler.start');
      else session.post('Profiler.stop', (error, { profile }) => {
        fs.writeFileSync(file + '.part', JSON.stringify(profile));
        fs.renameSync(file + '.part', file);
      });
    });`;
  return ['--import', `data:text/javascript,${encodeURIComponent(source)}`];
}

/** Writes `PREFIX-N.cpuprofile` and `PREFIX.txt`, in the directory of `profilerFlags`. */
export async function profiled<Result>(
  pids: readonly number[],
  prefix: string,
  work: () => Promise<Result>,
): Promise<Result> {
  fs.mkdirSync(path.dirname(prefix), { recursive: true });
  const toggle = (): void => pids.forEach((pid) => process.kill(pid, 'SIGUSR2'));
  toggle();
  const result = await work().finally(toggle);
  const profiles: Profiler.Profile[] = [];
  for (const [index, pid] of pids.entries()) {
    const file = path.join(path.dirname(prefix), String(pid));
    await waitFor('a profile', WRITTEN_MS_MAX, () => Promise.resolve(fs.existsSync(file)));
    profiles.push(JSON.parse(fs.readFileSync(file, 'utf8')) as Profiler.Profile);
    fs.renameSync(file, `${prefix}-${index + 1}.cpuprofile`);
  }
  fs.writeFileSync(`${prefix}.txt`, summarize(profiles));
  return result;
}

/** The functions with the most samples of the busy event loops: alone, and with their callees. */
function summarize(profiles: readonly Profiler.Profile[]): string {
  const self = new Map<string, number>();
  const total = new Map<string, number>();
  let busy = 0;
  for (const { nodes } of profiles) {
    const stacks = new Map<number, ReadonlySet<string>>();
    // A caller comes before its callees.
    for (const { id, callFrame, hitCount = 0, children = [] } of nodes) {
      const { functionName, url, lineNumber } = callFrame;
      if (functionName === '(idle)') continue;
      const name = `${functionName} ${path.basename(url)}:${lineNumber + 1}`;
      const stack = new Set(stacks.get(id)).add(name);
      children.forEach((child) => stacks.set(child, stack));
      busy += hitCount;
      self.set(name, (self.get(name) ?? 0) + hitCount);
      stack.forEach((caller) => total.set(caller, (total.get(caller) ?? 0) + hitCount));
    }
  }
  const top = (counts: Map<string, number>): string =>
    [...counts]
      .sort((a, b) => b[1] - a[1])
      .slice(0, SUMMARY_LINES)
      .map(([name, count]) => `${((100 * count) / busy).toFixed(1).padStart(5)} % ${name}\n`)
      .join('');
  return `Self, of ${busy} busy samples\n${top(self)}\nWith callees\n${top(total)}`;
}
