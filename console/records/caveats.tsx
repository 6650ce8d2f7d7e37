/** Says where a list of records is not the whole picture. */
import type { ReactNode } from 'react';
import type { Topic } from '../../protocol/http/topics.ts';
import { time, whole } from '../lib/format.ts';
import { usePlace } from '../lib/location.ts';
import { useStore } from '../lib/store.ts';
import { Notice } from '../ui/layout.tsx';
import { completeUntilMs } from './completeness.ts';
import type { Scan, ScanState } from './scan.ts';

const HELD_COUNT_MAX = 5;

export function Caveats({
  scan,
  partitions,
}: { scan: Scan } & Pick<Topic, 'partitions'>): ReactNode {
  const { held, status, records } = useStore(scan.state);
  const isMerged = usePlace().query['partition'] === undefined && partitions.length > 1;
  const hasGaps = isMerged && scan.mode === 'forward' && status === 'paused' && records.length > 0;
  const untilMs = scan.isSearch ? null : completeUntilMs(records, partitions);
  return (
    <>
      {held !== undefined && (
        <Notice tone="warning" title="An open transaction hides later records.">
          {held.slice(0, HELD_COUNT_MAX).map(heldText).join(' ')} Load again once it has ended, or
          see <code>walrus transaction list</code>.
        </Notice>
      )}
      {hasGaps && (
        <Notice
          tone="info"
          title={
            untilMs === null
              ? 'The list may have gaps in time.'
              : `The list is complete only up to ${time(untilMs)}.`
          }
        >
          Each partition is read at its own pace. Continue to fill in the rest.
        </Notice>
      )}
    </>
  );
}

function heldText({
  partition,
  offset,
  transactionalIds,
}: NonNullable<ScanState['held']>[number]): string {
  const who = transactionalIds.length === 0 ? '' : `, by ${transactionalIds.join(', ')}`;
  return `Partition ${partition} is held at offset ${whole(offset)}${who}.`;
}
