/**
 * Lists lost records, and gives them up (S8, ADR 0302). Any node accepts the requests, and passes
 * them to the metadata leader. Both steps ask the disks and the backup afresh.
 */
import { checkOffsetGap } from '../../../base/cluster/offsetGap.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import type { Offset } from '../../../base/units.ts';
import { damageAdvice } from '../../../protocol/admin/damageAdvice.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { ACCEPTED_COUNT_MAX } from '../../../protocol/client/lostRecords.ts';
import type {
  AcceptLossRequest,
  ListLostRecordsRequest,
  LostRange,
  LostRanges,
} from '../../../protocol/client/lostRecords.ts';
import { checkLeads } from '../../controller/checkLeads.ts';
import { longestOf, remainsOf } from '../../controller/recovery/remains.ts';
import { ProducerStates } from '../../replication/producerStates.ts';
import type { CopyTarget } from '../../replication/segmentCopier.ts';
import { SEARCHED_COUNT_MAX } from '../../repair/backupSearch.ts';
import { BackupTails } from '../../repair/backupTails.ts';
import { checkObjects } from '../../tiering/objectCheck.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { isUnrecoverable } from '../../state/loss.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import { partitionRecord, unsealedSegment } from '../../state/queries.ts';
import { isUploaded, remoteOf, uploadedTo } from '../../state/tiering/remoteLog.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { callLeader, isLeaderless } from './leaderRequests.ts';
import { noteMirrorLoss } from './mirrorLosses.ts';

type Context = ServerContext<'controller' | 'host' | 'metadata' | 'remote' | 'rpc' | 'self'>;

const LEADER_CALL = { timeoutMs: 30_000, isRetried: isLeaderless };
/** Segments that a listing examines at once. */
const EXAMINED_COUNT_MAX = 64;
/** Repairs and recoveries keep changing a lost segment, so a conflict is retried. */
const ATTEMPT_COUNT_MAX = 10;
const RETRY_MS = 300;

/** null: the operator has chosen to do without the backup. */
type Tails = BackupTails | null;

/** What the operator has chosen for all ranges of a request. */
interface Choices {
  readonly tails: Tails;
  readonly offsetGap: number | undefined;
}

export class LossAdmin {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    context.rpc.handle(APIS.ListLostRecords, (request) => this.#listAsLeader(request));
    context.rpc.handle(APIS.AcceptLoss, (request) => this.#acceptAsLeader(request));
    context.rpc.handle(APIS.AcceptLossWithGap, (request) => this.#acceptAsLeader(request));
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE, TOPIC_NOT_FOUND */
  list(request: ListLostRecordsRequest): Promise<LostRanges> {
    return callLeader(this.#context, { api: APIS.ListLostRecords, request }, LEADER_CALL);
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE, FEATURE_UNAVAILABLE, MALFORMED, INVALID_CONFIG */
  async accept(request: AcceptLossRequest): Promise<LostRanges> {
    const { offsetGap } = request;
    if (offsetGap === undefined)
      return await callLeader(this.#context, { api: APIS.AcceptLoss, request }, LEADER_CALL);
    checkOffsetGap(offsetGap);
    const call = { api: APIS.AcceptLossWithGap, request: { ...request, offsetGap } };
    return await callLeader(this.#context, call, LEADER_CALL);
  }

  async #begin(ignoreBackup: boolean): Promise<Tails> {
    const { metadata, remote } = this.#context;
    await metadata.barrier();
    checkLeads(metadata);
    return ignoreBackup ? null : new BackupTails(remote.stores, metadata.state, SEARCHED_COUNT_MAX);
  }

  async #listAsLeader({ topic, ignoreBackup }: ListLostRecordsRequest): Promise<LostRanges> {
    const { metadata, controller } = this.#context;
    const tails = await this.#begin(ignoreBackup);
    if (topic !== null && !metadata.state.topics.has(topic))
      throw new WalrusError('TOPIC_NOT_FOUND', `Topic ${topic} does not exist`);
    const lost = (await controller.census.lostSegments()).filter(
      ({ segment }) => topic === null || segment.topic === topic,
    );
    const ranges: LostRange[] = [];
    for (let at = 0; at < lost.length; at += EXAMINED_COUNT_MAX) {
      const examined = lost
        .slice(at, at + EXAMINED_COUNT_MAX)
        .map(({ segment, from }) =>
          orObstacle(rangeOf(segment, from), () => this.#firstLost(segment, tails)),
        );
      ranges.push(...(await Promise.all(examined)));
    }
    return { ranges: ranges.sort(byOffset) };
  }

  async #firstLost(segment: SegmentRecord, tails: Tails): Promise<Offset> {
    const onDisks = longestOf(segment, await remainsOf(this.#context, segment)).tail;
    const inStore = this.#isInRemoteLog(segment)
      ? Infinity
      : await tails?.endOf(segment).catch(explainBackup);
    return offset(Math.min(Math.max(onDisks, inStore ?? 0), segment.endOffset ?? Infinity));
  }

  /** @throws {WalrusError} CORRUPT_SEGMENT if it is, but the partition cannot fall back on that. */
  #isInRemoteLog(segment: SegmentRecord): boolean {
    const { topic, partition, baseOffset, endOffset } = segment;
    const record = partitionRecord(this.#context.metadata.state, topic, partition);
    if (endOffset === null || baseOffset >= uploadedTo(record)) return false;
    const [damage] = remoteOf(record).damage;
    if (damage === undefined || isUploaded(record, segment)) return true;
    throw new WalrusError(
      'CORRUPT_SEGMENT',
      `The object store has these offsets, but an object of their partition is damaged. ${damageAdvice({ topic, partition, to: endOffset, key: damage.key })}`,
    );
  }

  async #acceptAsLeader({
    ranges,
    ignoreBackup,
    offsetGap,
  }: AcceptLossRequest): Promise<LostRanges> {
    if (ranges.length > ACCEPTED_COUNT_MAX)
      throw new WalrusError('MALFORMED', `A request has at most ${ACCEPTED_COUNT_MAX} ranges`);
    const tails = await this.#begin(ignoreBackup);
    const results = ranges.map((range) =>
      orObstacle(range, () => this.#retried(range, { tails, offsetGap })),
    );
    return { ranges: await Promise.all(results) };
  }

  async #retried(listed: LostRange, choices: Choices): Promise<Offset> {
    for (let count = 1; ; count += 1) {
      try {
        return await this.#giveUp(listed, choices);
      } catch (error) {
        if (!isWalrusError(error, 'CONFLICT') || count === ATTEMPT_COUNT_MAX) throw error;
      }
      await sleep(this.#context.clock, RETRY_MS);
    }
  }

  /** @returns the first offset that was given up; `listed.to` if none was. */
  async #giveUp(listed: LostRange, choices: Choices): Promise<Offset> {
    const metadata = this.#context.metadata.state;
    const segment = metadata.segments.get(listed.segmentId);
    if (segment === undefined || !isListed(segment)) return listed.to ?? listed.from;
    if (segment.topic !== listed.topic || segment.partition !== listed.partition) throw changed();
    const from = await this.#firstLost(segment, choices.tails);
    if (from < listed.from) throw changed();
    if (segment.endOffset !== listed.to) {
      if (from === segment.lossy?.from) return from; // an earlier attempt has succeeded
      throw changed();
    }
    await this.#endAt(segment, from, choices);
    return from;
  }

  async #endAt(segment: SegmentRecord, from: Offset, { tails, offsetGap }: Choices): Promise<void> {
    const { metadata, controller, logger } = this.#context;
    const { segmentId, topic, partition, endOffset: expectedEnd } = segment;
    if (expectedEnd === null && !isUnrecoverable(metadata.state, segment))
      throw new WalrusError('CONFLICT', `Segment ${segmentId} may still be recovered`);
    const remains = await remainsOf(this.#context, segment);
    const { tail: endOffset, digest } = longestOf(segment, remains);
    if (expectedEnd !== null && endOffset >= expectedEnd) return;
    if (this.#isInRemoteLog(segment)) await this.#prepareFallback(segment);
    else if (endOffset !== from) {
      await this.#download(segment, tails).catch(explainBackup);
      throw new WalrusError('CONFLICT', `Segment ${segmentId} is still being copied`);
    }
    if (expectedEnd === null) await controller.sealUnclean(segmentId, endOffset, offsetGap);
    else {
      if (from < expectedEnd) await noteMirrorLoss(this.#context, segment);
      const examined = remains.map(({ place }) => place);
      await metadata.asLeader()({
        type: 'AcceptLoss',
        segmentId,
        expectedEnd,
        examined,
        endOffset,
        digest,
      });
    }
    logger.log('warn', 'accepted a loss', {
      topic,
      partition,
      segmentId,
      from,
      to: expectedEnd ?? undefined,
    });
  }

  /** The fallback evicts intact segments too (C1), and needs a sealed one after them. */
  async #prepareFallback(segment: SegmentRecord): Promise<void> {
    const { metadata, controller, remote } = this.#context;
    const { topic, topicId, partition } = segment;
    const record = partitionRecord(metadata.state, topic, partition);
    const open = unsealedSegment(metadata.state, topic, partition);
    if (open?.state === 'OPEN') controller.roller.ask(open);
    const range = { topic, topicId, partition, from: offset(0), to: uploadedTo(record) };
    await checkObjects(remote, range);
  }

  /** Copies what the backup has of a segment to this disk. */
  async #download(segment: SegmentRecord, tails: Tails): Promise<void> {
    const { metadata, host, self } = this.#context;
    const { segmentId, baseOffset } = segment;
    await metadata.asLeader()({ type: 'PlanCopies', segmentId, places: [self] });
    const target: CopyTarget = {
      next: () => host.replica(segmentId)?.tail ?? baseOffset,
      take: async (piece) => {
        host.copy(segmentId, { epoch: null, ...piece });
        const problem = await new Promise<WalrusError | null>((done) => host.flush(done));
        if (problem !== null) throw problem;
      },
    };
    await tails?.fill(segment, target, new ProducerStates().encode());
  }
}

function rangeOf(
  { topic, partition, segmentId, endOffset }: SegmentRecord,
  from: Offset,
): LostRange {
  return { topic, partition, segmentId, from, to: endOffset, obstacle: null };
}

function byOffset(a: LostRange, b: LostRange): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition || a.from - b.from;
}

/** One range's failure must not stop the others. An unknown outcome fails the request. */
async function orObstacle(range: LostRange, firstLost: () => Promise<Offset>): Promise<LostRange> {
  try {
    return { ...range, from: await firstLost(), obstacle: null };
  } catch (error) {
    if (!isWalrusError(error) || isLeaderless(error) || error.code === 'TIMED_OUT') throw error;
    return { ...range, obstacle: error.message };
  }
}

function changed(): WalrusError {
  return new WalrusError('CONFLICT', 'The loss differs from what was listed; list it again');
}

function explainBackup(cause: unknown): never {
  if (!isWalrusError(cause, 'REPLICA_UNKNOWN', 'CORRUPT_SEGMENT')) throw cause;
  const what = `The backup may have these records, but cannot be read (${cause.message})`;
  throw new WalrusError(cause.code, `${what}; fix that, or add --ignore-backup`, { cause });
}
