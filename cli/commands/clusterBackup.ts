/**
 * `walrus cluster backup`. Exits with 0 once the store has everything, with 1 if it has damaged
 * objects, and with 4 if the backup does not advance. With `--json`, it prints the last progress.
 */
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { counted } from '../../base/counted.ts';
import { WalrusError } from '../../base/errors.ts';
import { sizeText } from '../../base/units.ts';
import type { Admin } from '../../client/admin/admin.ts';
import { listed } from '../../protocol/admin/doctor/finding.ts';
import type { BackupProgress } from '../../protocol/admin/tiering.ts';
import { askAdmin } from '../adminPort.ts';
import { askAnyNode } from '../anyNode.ts';
import type { CommandBody } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { ProgressLine } from '../output/progress.ts';

const POLL_MS = 300;
/** The pause between two lines of progress where there is no terminal. */
const NOTE_INTERVAL_MS = 5000;
/** How long the store may fail. */
const FAILING_MS_MAX = 10_000;
/** How long nothing may change: a transaction can hold an upload back for 15 minutes. */
const STALLED_MS_MAX = 20 * 60_000;

export const clusterBackup: CommandBody = {
  args: [],
  flags: {},
  hints: { REPLICA_UNKNOWN: 'see `walrus doctor`', TIMED_OUT: 'see `walrus doctor`' },
  notes: [
    'Closes the open segments, and waits until the object store has every record that was acknowledged before, and a snapshot of the metadata. Producers continue. It is safe to interrupt and rerun. See docs/backup.md.',
  ],
  async run(context) {
    const { output } = context;
    let [text, notedMs] = ['', -Infinity];
    const line = new ProgressLine(output.isJson, () => text);
    const progress = await backUp((await context.client()).admin, (news) => {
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

async function backUp(admin: Admin, show: (text: string) => void): Promise<BackupProgress> {
  let [ticket, lastText, changedMs] = ['', '', performance.now()];
  for (;;) {
    const request = { ticket };
    const progress = (await askAnyNode(admin, (address) =>
      askAdmin(address, 'POST', '/backup', request),
    )) as BackupProgress;
    const { stage, pendingSegments, pendingBytes, failures } = progress;
    if (stage === 'Done') return progress;
    const text =
      stage === 'Saving'
        ? 'saving the metadata'
        : `uploading: ${counted(pendingSegments, 'segment')}, ${sizeText(pendingBytes)} left`;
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
