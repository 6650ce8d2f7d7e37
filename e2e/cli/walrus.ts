/**
 * Runs commands of `walrus` in the process of the tests, which takes milliseconds. What only a
 * process shows needs one: its standard input, its signals and its end.
 */
import { dispatch } from '../../cli/dispatch.ts';
import { addressesOf } from '../../cli/parsing/values.ts';
import type { Ask } from '../../cli/output/output.ts';
import { waitFor } from '../../scripts/tools/wait.ts';

const OUTPUT_MS_MAX = 90_000;

/** Arguments, or a text that is split at its spaces. */
type CommandLine = string | readonly string[];

export interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/**
 * Runs a command line.
 * @param address - As in `WALRUS_ADDR`; empty for commands that need no cluster or have `--addr`.
 * @param ask - Answers questions, as a user at a terminal would.
 */
export async function walrus(address: string, line: CommandLine, ask?: Ask): Promise<Outcome> {
  const out: Buffer[] = [];
  let err = '';
  const code = await dispatch(typeof line === 'string' ? line.split(' ') : line, {
    streams: {
      out: (content, done) => {
        out.push(Buffer.from(content as Uint8Array)); // a copy: bytes may change afterwards
        done?.();
      },
      err: (text) => void (err += text),
      ask,
    },
    signal: new AbortController().signal,
    addresses: addressesOf(undefined, address),
  });
  return { code, out: Buffer.concat(out).toString(), err };
}

/** Runs a command line. @throws {Error} if it has another exit code. */
export async function runChecked(
  address: string,
  line: CommandLine,
  exitCode = 0,
): Promise<Outcome> {
  const outcome = await walrus(address, line);
  if (outcome.code === exitCode) return outcome;
  const { code, out, err } = outcome;
  throw new Error(`walrus ${String(line)} exited with ${String(code)}: ${out}${err}`);
}

/** Repeats a command line until it prints this text or pattern. */
export async function waitForOutput(
  address: string,
  line: CommandLine,
  wanted: string | RegExp,
  streams: 'stdout' | 'both' = 'both',
): Promise<void> {
  let text = '';
  await waitFor(`walrus ${String(line)} prints ${String(wanted)}`, OUTPUT_MS_MAX, async () => {
    const { out, err } = await walrus(address, line);
    text = streams === 'both' ? out + err : out;
    return typeof wanted === 'string' ? text.includes(wanted) : wanted.test(text);
  }).catch((cause: unknown) => {
    throw new Error(`${String(cause)}; its last output: ${text}`, { cause });
  });
}
