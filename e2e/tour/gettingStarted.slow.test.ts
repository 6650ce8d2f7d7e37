/**
 * Runs docs/getting-started.md as it is written: real processes on free ports, the commands and
 * the outputs compared.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { freeBasePort } from '../../base/testing/ports.ts';

const ROOT = process.cwd();
const READY = /walrus cluster ready: (\S+)/;
/** Ports in the text, and how far they lie above the base port of `npm start -- --base-port`. */
const PORTS = { 9091: 1, 9092: 2, 9093: 3, 9191: 21, 9192: 22, 9193: 23 };
const START_MS_MAX = 60_000;

interface Step {
  readonly command: string;
  readonly output: string;
}

/** Commands (`$ ...`) of the tour's shell blocks, each with the lines that follow it. */
function stepsOf(page: string): Step[] {
  const blocks = [...page.matchAll(/```sh\n([\s\S]*?)```/g)].map((match) => match[1] ?? '');
  return blocks.flatMap((block) =>
    block
      .split(/^\$ /m)
      .slice(1)
      .map((step) => {
        const [command = '', ...lines] = step.trimEnd().split('\n');
        return { command, output: lines.join('\n') };
      }),
  );
}

const PAGE = readFileSync(path.join(ROOT, 'docs/getting-started.md'), 'utf8');
const steps = stepsOf(PAGE);
let folder: string;
let cluster: ChildProcess;
let basePort: number;

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'walrus-tour-'));
  basePort = await freeBasePort();
  const args = ['dev', '--base-port', String(basePort), '--data-dir', path.join(folder, 'data')];
  cluster = spawn(process.execPath, ['cli/walrus.mjs', ...args], { cwd: ROOT });
  let output = '';
  await new Promise<void>((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`Not ready: ${output}`)), START_MS_MAX);
    const listen = (chunk: Buffer): void => {
      output += chunk.toString();
      if (!READY.test(output)) return;
      clearTimeout(timer);
      resolve();
    };
    cluster.stdout?.on('data', listen);
    cluster.stderr?.on('data', listen);
  });
}, START_MS_MAX + 5000);

afterAll(async () => {
  cluster.kill('SIGINT');
  await new Promise((resolve) => cluster.once('exit', resolve));
  rmSync(folder, { recursive: true, force: true });
}, 30_000);

function atOurPorts(text: string): string {
  return text.replace(/(127\.0\.0\.1:)(\d{4})/g, (whole, host: string, port: string) => {
    const step = PORTS[Number(port) as keyof typeof PORTS] as number | undefined;
    return step === undefined ? whole : `${host}${basePort + step}`;
  });
}

/** The size of the same records depends on how the pipe splits them into batches. */
function atUsualSize(text: string): string {
  return text.replace(/\b1\.[1-4]\d? MiB$/, '1.34 MiB');
}

test('the tour has its steps', () => {
  expect(steps.length).toBeGreaterThanOrEqual(10);
  expect(steps[0]?.command).toBe('npm start');
  expect(steps[1]?.command).toMatch(/^alias walrus=/);
});

test('every command of the tour prints what the page says', () => {
  const alias = steps[1]!.command;
  for (const { command, output } of steps.slice(2)) {
    const env = {
      ...process.env,
      // Not the developer's own contexts.
      XDG_CONFIG_HOME: folder,
      PATH: `${path.dirname(process.execPath)}${path.delimiter}${process.env['PATH'] ?? ''}`,
      WALRUS_ADDR: `127.0.0.1:${basePort + 1}`,
    };
    const printed = execFileSync('sh', ['-c', `${alias}\n${atOurPorts(command)}`], {
      env,
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    expect({ command, printed: atUsualSize(printed.toString().trimEnd()) }).toEqual({
      command,
      printed: atOurPorts(output),
    });
  }
}, 120_000);

test('the program stops on Ctrl-C, and its group resumes after the last record', async () => {
  const library = pathToFileURL(path.join(ROOT, 'client/index.ts')).href;
  const program = atOurPorts(/```js\n(.*?)```/s.exec(PAGE)![1]!).replace('walrus-client', library);
  for (const line of ['0 three walruses', '1 three walruses']) {
    const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: START_MS_MAX,
    });
    let printed = '';
    child.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
    child.stdout.once('data', () => child.kill('SIGINT'));
    const [code] = (await once(child, 'close')) as unknown[];
    expect({ code, printed }).toEqual({ code: 0, printed: `${line}\n` });
    expect(PAGE).toContain(`\`${line}\``);
  }
}, 120_000);
