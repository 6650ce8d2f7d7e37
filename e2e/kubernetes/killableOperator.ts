/**
 * An operator as a process of this machine, with the account and the roles of the chart. It
 * outlives hosts, and can be killed after each of its writes (dieAfterWrite.ts).
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { listOf } from '../kube/manifests.ts';
import type { KubeObject } from '../kube/manifests.ts';
import { ROOT } from '../kube/root.ts';
import { OperatorProcess, renderChart, writeKubeconfig } from '../launcher/operatorProcess.ts';
import type { Installation } from '../launcher/operatorProcess.ts';
import type { TestedCluster } from './testedCluster.ts';

const KILLER = path.join(ROOT, 'e2e', 'kubernetes', 'dieAfterWrite.ts');

export class KillableOperator {
  readonly #sea: TestedCluster;
  readonly #dir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-operator-'));
  readonly #writesFile = path.join(this.#dir, 'writes');
  readonly #installation: Installation;
  #installed: readonly KubeObject[] = [];
  #operator: OperatorProcess | null = null;
  #running: Promise<void> = Promise.resolve();
  #isWanted = false;

  private constructor(sea: TestedCluster) {
    this.#sea = sea;
    this.#installation = { cluster: sea.kube, namespace: sea.namespace, folder: this.#dir };
  }

  /** Installs all of the chart but its Deployment, for all namespaces, and starts an operator. */
  static async start(sea: TestedCluster): Promise<KillableOperator> {
    const operator = new KillableOperator(sea);
    await operator.#install();
    operator.#run(null);
    return operator;
  }

  /**
   * Kills it after each of its writes, and starts it again, while something is done.
   * @returns The writes after which it was killed, like `DELETE /api/v1/namespaces/a/pods/b`.
   */
  async killAfterEachWrite(act: () => Promise<void>): Promise<readonly string[]> {
    const killedAfter: string[] = [];
    await this.#end();
    fs.writeFileSync(this.#writesFile, '');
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
  async keepDownDuring(act: () => Promise<void>): Promise<void> {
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

  async #install(): Promise<void> {
    const sea = this.#sea;
    this.#installed = await renderChart(this.#installation);
    await sea.kube.apply(this.#installed);
    await sea.kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
    await writeKubeconfig(this.#installation);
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
      const operator = new OperatorProcess(this.#installation, {
        nodeFlags: killedAfter === null ? [] : ['--import', KILLER],
        env: { WRITES_FILE: this.#writesFile },
      });
      this.#operator = operator;
      const { signal } = await operator.exited;
      if (operator.wasStopped) return;
      if (signal !== 'SIGKILL' || killedAfter === null)
        throw new Error(`the operator exited unexpectedly: ${operator.readLog().slice(-2000)}`);
      const last = fs.readFileSync(this.#writesFile, 'utf8').split('\n').at(-1) ?? '';
      killedAfter.push(last.replace(/ \d+$/, ''));
    }
  }

  async #end(): Promise<void> {
    this.#isWanted = false;
    await this.#operator?.stop('SIGKILL');
    await this.#running;
  }
}
