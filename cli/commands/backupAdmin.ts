/** What the commands about backups share: the way to the admin API, and a line of progress. */
import process from 'node:process';
import { parseAddress } from '../../base/net/address.ts';
import { askAdmin } from '../adminPort.ts';
import { askAnyNode } from '../anyNode.ts';
import { textOf } from '../command.ts';
import type { CommandContext, FlagSpec } from '../command.ts';
import type { Output } from '../output/output.ts';
import { ProgressLine } from '../output/progress.ts';
import { UsageError } from '../parsing/usageError.ts';

export const POLL_MS = 300;
/** The pause between two lines of progress where there is no terminal. */
const NOTE_INTERVAL_MS = 5000;

export const HTTP_FLAG: FlagSpec = {
  kind: 'text',
  value: 'HOST:PORT',
  description: 'Uses only this HTTP port, and no client port.',
  default: 'that of any node',
};

export type Ask = (
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  body?: object,
) => Promise<unknown>;

/** Returns a way to ask any node, or the one of `--http`. */
export async function askerOf(context: CommandContext): Promise<Ask> {
  const http = textOf(context, 'http');
  if (http !== undefined && parseAddress(http) === undefined)
    throw new UsageError(`"${http}" is not an address: give HOST:PORT, the port is usually 9191`);
  const nodes = http ?? (await context.client()).admin;
  return (...request) => askAnyNode(nodes, (address) => askAdmin(address, ...request));
}

/** Shows what `work` reports while it runs. */
export function withProgress<T>(
  output: Output,
  work: (show: (text: string) => void) => Promise<T>,
): Promise<T> {
  let text = '';
  let notedMs = -Infinity;
  const line = new ProgressLine(output.isJson, () => text);
  return work((news) => {
    text = news;
    if (process.stderr.isTTY || performance.now() - notedMs < NOTE_INTERVAL_MS) return;
    notedMs = performance.now();
    output.note(text);
  }).finally(() => line.end());
}
