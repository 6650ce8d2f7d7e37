/**
 * An operator as a process of this machine, with the account and the roles of the chart. It
 * outlives hosts, and can be killed after each of its writes (dieAfterWrite.ts).
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { listOf } from '../kube/manifests.ts';
import type { KubeObject } from '../kube/manifests.ts';
import { ROOT } from '../kube/root.ts';
import { CHART, WALRUS } from './testedCluster.ts';
import type { TestedCluster } from './testedCluster.ts';

const KILLER = path.join(ROOT, 'e2e', 'kubernetes', 'dieAfterWrite.ts');

export class MortalOperator {
  readonly #sea: TestedCluster;
  readonly #dir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-operator-'));
  #installed: readonly KubeObject[] = [];
  #child: ChildProcess | null = null;
  #running: Promise<void> = Promise.resolve();
  #isWanted = false;

  private constructor(sea: TestedCluster) {
    this.#sea = sea;
  }

  /** Installs all of the chart but its Deployment, for all namespaces, and starts an operator. */
  static async start(sea: TestedCluster): Promise<MortalOperator> {
    const operator = new MortalOperator(sea);
    await operator.#install();
    operator.#run(null);
    return operator;
  }

  /**
   * Kills it after each of its writes, and starts it again, while something is done.
   * @returns The writes after which it was killed, like `DELETE /api/v1/namespaces/a/pods/b`.
   */
  async dyingWhile(act: () => Promise<void>): Promise<readonly string[]> {
    const killedAfter: string[] = [];
    await this.#end();
    fs.writeFileSync(this.#file('writes'), '');
    this.#run(killedAfter);
    try {
      await act();
    } finally {
      await this.#end();
      this.#run(null);
      process.stderr.write(`killed ${killedAfter.length} times:\n  ${killedAfter.join('\n  ')}\n`);
    }
    return killedAfter;
  }

  /** Kills it, and starts another one only after something is done. */
  async deadWhile(act: () => Promise<void>): Promise<void> {
    await this.#end();
    try {
      await act();
    } finally {
      this.#run(null);
    }
  }

  /** Ends it, and removes what was installed. */
  async remove(): Promise<void> {
    await this.#end();
    const rest = this.#installed.filter(({ kind }) => kind !== 'CustomResourceDefinition');
    await this.#sea.kubectl(['delete', '--ignore-not-found', '-f', '-'], listOf(rest));
    fs.rmSync(this.#dir, { recursive: true });
  }

  #file(name: string): string {
    return path.join(this.#dir, name);
  }

  async #install(): Promise<void> {
    const sea = this.#sea;
    const made = await sea.helm(['template', 'walrus', CHART, '--include-crds', '--skip-tests']);
    this.#installed = parseAllDocuments(made)
      .flatMap((document) => (document.toJS() as KubeObject | null) ?? [])
      .filter(({ kind }) => kind !== 'Deployment');
    await sea.kube.apply(this.#installed);
    await sea.kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
    const user = { token: (await sea.kubectl(['create', 'token', 'walrus-operator'])).trim() };
    const config = parse(fs.readFileSync(sea.kube.kubeconfig, 'utf8')) as {
      users: readonly { name: string }[];
    };
    const users = config.users.map(({ name }) => ({ name, user }));
    fs.writeFileSync(this.#file('kubeconfig'), stringify({ ...config, users }));
  }

  /** @param killedAfter - Gets the writes; null: it is not killed. */
  #run(killedAfter: string[] | null): void {
    this.#isWanted = true;
    this.#running = this.#keepRunning(killedAfter);
    this.#running.catch(() => undefined); // whoever ends it is told
  }

  async #keepRunning(killedAfter: string[] | null): Promise<void> {
    for (;;) {
      // The next operator would wait for the lease of the dead one to expire.
      await this.#sea.kubectl(['delete', 'lease', '--all']);
      if (!this.#isWanted) return;
      const child = this.#spawn(killedAfter === null ? [] : ['--import', KILLER]);
      const [, signal] = (await once(child, 'exit')) as [number | null, string | null];
      if (child.killed) return;
      if (signal !== 'SIGKILL' || killedAfter === null) {
        const log = fs.readFileSync(this.#file('log'), 'utf8');
        throw new Error(`the operator has ended by itself: ${log.slice(-2000)}`);
      }
      const last = fs.readFileSync(this.#file('writes'), 'utf8').split('\n').at(-1) ?? '';
      killedAfter.push(last.replace(/ \d+$/, ''));
    }
  }

  #spawn(nodeOptions: readonly string[]): ChildProcess {
    const where = ['--lease-namespace', this.#sea.namespace, '--host', '127.0.0.1', '--port', '0'];
    const files = { KUBECONFIG: this.#file('kubeconfig'), WRITES_FILE: this.#file('writes') };
    const log = fs.openSync(this.#file('log'), 'a');
    this.#child = spawn(process.execPath, [...nodeOptions, WALRUS, 'operator', ...where], {
      env: { ...process.env, ...files },
      stdio: ['ignore', log, log],
    });
    fs.closeSync(log);
    return this.#child;
  }

  async #end(): Promise<void> {
    this.#isWanted = false;
    this.#child?.kill('SIGKILL');
    await this.#running;
  }
}
