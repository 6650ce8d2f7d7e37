/**
 * `walrus cluster backup`. Exits with 0 once the store has everything, with 1 if it has damaged
 * objects, and with 4 if the backup does not advance. With `--json`, it prints the last progress.
 */
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAddress } from '../../base/address.ts';
import { counted } from '../../base/counted.ts';
import { WalrusError } from '../../base/errors.ts';
import { sizeText } from '../../base/units.ts';
import { listed } from '../../protocol/admin/doctor/finding.ts';
import type { BackupProgress } from '../../protocol/admin/tiering.ts';
import { askAdmin } from '../adminPort.ts';
import { askAnyNode } from '../anyNode.ts';
import type { CommandBody } from '../command.ts';
import { textOf } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { ProgressLine } from '../output/progress.ts';
import { UsageError } from '../parsing/usageError.ts';

const POLL_MS = 300;
/** The pause between two lines of progress where there is no terminal. */
const NOTE_INTERVAL_MS = 5000;
/** How long the store may fail. */
const FAILING_MS_MAX = 10_000;
/** How long nothing may change: a transaction can hold an upload back for 15 minutes. */
const STALLED_MS_MAX = 20 * 60_000;

export const clusterBackup: CommandBody = {
  args: [],
  flags: {
    http: {
      kind: 'text',
      value: 'HOST:PORT',
      description: 'Uses only this HTTP port, and no client port.',
      default: 'that of any node',
    },
  },
  hints: { REPLICA_UNKNOWN: 'see `walrus doctor`', TIMED_OUT: 'see `walrus doctor`' },
  notes: [
    'Closes the open segments, and waits until the object store has every record that was acknowledged before, and a snapshot of the metadata. Producers continue. It is safe to interrupt and rerun. See docs/backup.md.',
  ],
  async run(context) {
    const { output } = context;
    const ask = await askerOf(context);
    let [text, notedMs] = ['', -Infinity];
    const line = new ProgressLine(output.isJson, () => text);
    const progress = await backUp(ask, (news) => {
      text = news;
      if (process.stderr.isTTY || performance.now() - notedMs < NOTE_INTERVAL_MS) return;
      notedMs = performance.now();
      output.note(text);
    }).finally(() => line.end());
    const { clusterId, location, backupAtMs, excludedTopics, damagedCount } = progress;
    if (excludedTopics.length > 0)
      output.warn(
        `the backup lacks the records of topics that opt out of uploads: ${listed(excludedTopics)}`,
      );
    if (damagedCount > 0)
      output.warn('the backup has missing or corrupt objects: see `walrus doctor`');
    output.result(
      progress,
      `backed up cluster ${clusterId} to ${location} at ${new Date(backupAtMs ?? 0).toISOString()}`,
    );
    return damagedCount > 0 ? EXIT.failure : EXIT.ok;
  },
};

type Ask = (request: object) => Promise<unknown>;

async function askerOf(context: Parameters<CommandBody['run']>[0]): Promise<Ask> {
  const http = textOf(context, 'http');
  if (http !== undefined && parseAddress(http) === undefined)
    throw new UsageError(`"${http}" is not an address: give HOST:PORT, the port is usually 9191`);
  const nodes = http ?? (await context.client()).admin;
  return (request) => askAnyNode(nodes, (address) => askAdmin(address, 'POST', '/backup', request));
}

function stageText({ stage, pendingSegments, pendingBytes }: BackupProgress): string {
  if (stage === 'Saving') return 'saving the metadata';
  if (pendingSegments === 0) return 'waiting for the object store';
  return `uploading: ${counted(pendingSegments, 'segment')}, ${sizeText(pendingBytes)} left`;
}

async function backUp(ask: Ask, show: (text: string) => void): Promise<BackupProgress> {
  let [ticket, lastText, changedMs] = ['', '', performance.now()];
  for (;;) {
    const progress = (await ask({ ticket })) as BackupProgress;
    const { stage, failures } = progress;
    if (stage === 'Done') return progress;
    const text = stageText(progress);
    if (text !== lastText) changedMs = performance.now();
    [ticket, lastText] = [progress.ticket, text];
    show(text);
    const stalledMs = performance.now() - changedMs;
    const failure = failures.find(({ ageMs }) => Math.min(ageMs, stalledMs) >= FAILING_MS_MAX);
    if (failure !== undefined)
      throw new WalrusError(
        'REPLICA_UNKNOWN',
        `The backup has failed on node ${failure.nodeId}: ${failure.message}`,
      );
    if (stalledMs >= STALLED_MS_MAX)
      throw new WalrusError('TIMED_OUT', `The backup does not advance (${text})`);
    await sleep(POLL_MS);
  }
}
