/**
 * Shells in the checkout that have kubectl, Helm and the plugin, as a reader of the manual does.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { run } from '../../scripts/tools/commands.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import type { LocalCluster } from '../kube/cluster.ts';
import { ROOT } from '../kube/root.ts';
import { pathsOf } from '../kube/spec.ts';

const COMMAND_MS_MAX = 180_000;
const OUTPUT_MS_MAX = 90_000;
const BASH = ['-e', '-o', 'pipefail', '-c'];

export class Terminals {
  readonly directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-terminals-'));
  readonly #env: NodeJS.ProcessEnv;
  readonly #running = new Set<ChildProcess>();

  constructor(kube: LocalCluster) {
    fs.symlinkSync(
      path.join(ROOT, 'cli/kubectl-walrus.mjs'),
      path.join(this.directory, 'kubectl-walrus'),
    );
    const folders = [this.directory, pathsOf(kube.spec.dir).bin, process.env['PATH']];
    this.#env = {
      ...process.env,
      PATH: folders.join(path.delimiter),
      KUBECONFIG: kube.kubeconfig,
      BROWSER: 'true',
    };
  }

  run(script: string): Promise<string> {
    return run('bash', [...BASH, script], { cwd: ROOT, env: this.#env, timeoutMs: COMMAND_MS_MAX });
  }

  /** Leaves a script running. Resolves once its output matches. */
  async start(script: string, expected: RegExp): Promise<string[]> {
    const child = spawn('bash', [...BASH, script], { cwd: ROOT, env: this.#env, detached: true });
    this.#running.add(child.on('close', () => this.#running.delete(child)));
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => (output += String(chunk)));
    const isDone = (): Promise<boolean> =>
      Promise.resolve(expected.test(output) || !this.#running.has(child));
    await waitFor(script, OUTPUT_MS_MAX, isDone).catch(() => undefined); // reported with the output
    const match = expected.exec(output);
    if (match === null) throw new Error(`${script} did not print ${expected.source}:\n${output}`);
    return [...match];
  }

  /** Ctrl-C in each. */
  async close(): Promise<void> {
    for (const child of this.#running) {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGINT');
      await once(child, 'close');
    }
    fs.rmSync(this.directory, { recursive: true });
  }
}
