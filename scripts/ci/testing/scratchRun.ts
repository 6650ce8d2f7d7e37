/** A run in a temporary Git repository, for the tests of the runners. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { Run } from '../runSuite.ts';

export class ScratchRun implements Run {
  readonly root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-ci-')));
  readonly #stop = new AbortController();
  readonly signal = this.#stop.signal;
  printed = '';
  /** Each suite that starts takes one. */
  minutes = 100;

  constructor() {
    this.#git('init', '--quiet');
    this.#git('commit', '--allow-empty', '--message', 'start');
  }

  readonly lacking = (): string => 'root';
  readonly minutesLeft = (): number => this.minutes;
  readonly print = (line: string): void => {
    this.printed += `${line}\n`;
    if (line.startsWith('start ')) this.minutes -= 1;
  };

  interrupt(): void {
    this.#stop.abort('interrupted');
  }

  write(file: string, text: string): void {
    fs.mkdirSync(path.dirname(path.join(this.root, file)), { recursive: true });
    fs.writeFileSync(path.join(this.root, file), text);
  }

  has(file: string): boolean {
    return fs.existsSync(path.join(this.root, file));
  }

  #git(...args: string[]): void {
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
    const env = { PATH: process.env['PATH'] }; // without the user's configuration
    execFileSync('git', [...identity, ...args], { cwd: this.root, env, stdio: 'pipe' });
  }

  remove(): void {
    fs.rmSync(this.root, { recursive: true });
  }

  /** Returns a command that writes a report as jest does, with a test for each status. */
  fakeJest(statuses: readonly string[], exitCode = 0): string {
    const file = {
      name: path.join(this.root, 'a.test.ts'),
      status: statuses.length === 0 || statuses.includes('failed') ? 'failed' : 'passed',
      message: ' the   reason',
      assertionResults: statuses.map((status) => ({ status, failureMessages: [] })),
    };
    const report = JSON.stringify({ testResults: [file] });
    return `jest() { last=\${!#}; echo '${report}' >"\${last#*=}"; exit ${exitCode}; }; jest`;
  }
}
