/** The producers that a partition knows, from whichever node leads it. */
import { WalrusError } from '../../../base/errors.ts';
import type { SegmentId } from '../../../base/units.ts';
import { LEADER_PRODUCERS } from '../../../protocol/peer/producers.ts';
import type { ProducerEntry } from '../../replication/producerEntry.ts';
import { decodeSnapshot } from '../../replication/producerSnapshot.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { PartitionName, Router } from '../router.ts';

type Context = ServerContext<'host' | 'rpc' | 'segments'>;

const REQUEST_TIMEOUT_MS = 2000;

export interface ActiveProducer extends ProducerEntry {
  /** The first offset of its transaction that has no marker yet. */
  readonly openSince: number | null;
  readonly isTransactional: boolean;
}

/** Registers the handler for other nodes. */
export function serveLeaderProducers(context: Context): void {
  context.rpc.handle(LEADER_PRODUCERS, ({ segmentId }) => snapshotHere(context, segmentId));
}

/**
 * Lists a partition's producers, by id.
 * @throws {WalrusError} Those of Router.findPartition; NOT_LEADER or TIMED_OUT between leaders.
 */
export async function leaderProducers(
  { context, router }: { readonly context: Context; readonly router: Router },
  name: PartitionName,
): Promise<ActiveProducer[]> {
  await router.findPartition(name);
  const leadership = router.leadership(name);
  if (leadership === undefined) throw leaderChanging();
  const { segmentId } = leadership.segment;
  const { snapshot } = await (leadership.type === 'There'
    ? context.rpc.call(leadership.address, LEADER_PRODUCERS, { segmentId }, REQUEST_TIMEOUT_MS)
    : snapshotHere(context, segmentId));
  const { table, transactions } = decodeSnapshot(snapshot);
  const starts = new Map(transactions.open.map((each) => [each.producerId, each.firstOffset]));
  const ids = router.metadata.transactions;
  return table.entries().map((each) => ({
    ...each,
    openSince: starts.get(each.producerId) ?? null,
    isTransactional:
      starts.has(each.producerId) || ids.withProducerId(each.producerId) !== undefined,
  }));
}

async function snapshotHere(
  { segments, host }: Context,
  segmentId: SegmentId,
): Promise<{ snapshot: Uint8Array }> {
  const leader = segments.leaders().find(({ segment }) => segment.segmentId === segmentId);
  if (leader === undefined || !segments.namesEnd(leader.segment)) throw leaderChanging();
  return { snapshot: await host.producersAt(leader.segment, leader.tail) };
}

function leaderChanging(): WalrusError {
  return new WalrusError('NOT_LEADER', 'Cannot list the producers: the leader is changing');
}
