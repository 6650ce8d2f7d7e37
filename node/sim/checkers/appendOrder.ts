/** AppendOrder and HandoverUnnoticed: what a producer without idempotence can rely on (O1-O8). */
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { Violation } from '../history.ts';

/** The timeout of the producer's requests. */
export const PIPELINED_TIMEOUT_MS = 30_000;
/** O8: the message of a partition that fails its batches early. */
const LACKS_REPLICAS = /it has no leader: .*replica/;

/** A batch of one record, sent once. */
export interface PipelinedBatch {
  readonly value: string;
  readonly acks: -1 | 0 | 1;
  readonly connection: object;
  /** Rises when nodes that disagree about the leader may have sent the producer back and forth. */
  readonly stint: number;
  response: {
    readonly errorCode: number;
    readonly errorMessage?: string | null;
    readonly baseOffset: number;
    readonly afterMs: number;
  } | null;
}

/** The leader in one Metadata response. */
export interface NamedLeader {
  readonly leaderId: number;
  readonly askedMs: number;
  readonly atMs: number;
}

/**
 * Under any faults: nothing is stored twice, each connection's order holds, and responses are true.
 * @param log - The values in the partition, from offset 0.
 */
export function checkAppendOrder(sent: readonly PipelinedBatch[], log: readonly string[]): void {
  const lastOffsets = new Map<object, number>();
  for (const batch of sent) {
    const { value, connection } = batch;
    const offset = log.indexOf(value);
    const fail = (what: string): never => {
      throw new Violation('AppendOrder', `batch ${value} with acks=${batch.acks} ${what}`);
    };
    const problem = responseProblem(batch, offset);
    if (problem !== null) fail(problem);
    if (offset < 0) continue;
    if (log.lastIndexOf(value) !== offset) fail('is stored twice');
    if (offset < (lastOffsets.get(connection) ?? -1)) fail('has overtaken an earlier one');
    lastOffsets.set(connection, offset);
  }
}

function responseProblem({ response }: PipelinedBatch, offset: number): string | null {
  if (response === null || response.errorCode === KAFKA_ERROR.REQUEST_TIMED_OUT) return null;
  const { errorCode, errorMessage, baseOffset, afterMs } = response;
  if (errorCode === KAFKA_ERROR.NONE)
    return offset === baseOffset ? null : `is not at its offset ${baseOffset}`;
  if (offset >= 0) return `is stored, but got error ${errorCode}`;
  if (lacksReplicas(errorMessage)) return null;
  const isEarly =
    errorCode === KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER && afterMs < PIPELINED_TIMEOUT_MS;
  return isEarly ? 'is rejected before its timeout, so a retry would reorder it' : null;
}

function lacksReplicas(errorMessage: string | null | undefined): boolean {
  return LACKS_REPLICAS.test(errorMessage ?? '');
}

/** O8: while only one node at a time is away, no partition is reported as offline. */
export function checkNeverOffline(sent: readonly PipelinedBatch[]): void {
  const batch = sent.find(({ response }) => lacksReplicas(response?.errorMessage));
  if (batch === undefined) return;
  throw new Violation('AppendOrder', `batch ${batch.value} is rejected in an ordinary failover`);
}

/** With planned handovers only: no error, and the log has all of a producer's batches in order. */
export function checkHandoverUnnoticed(
  sent: readonly PipelinedBatch[],
  log: readonly string[],
): void {
  let last = { offset: -1, stint: 0 };
  for (const { value, acks, response, stint } of sent) {
    const fail = (what: string): never => {
      throw new Violation('HandoverUnnoticed', `batch ${value} with acks=${acks} ${what}`);
    };
    if (acks !== 0 && response?.errorCode !== KAFKA_ERROR.NONE)
      fail(`got ${response?.errorCode ?? 'no response'}`);
    const offset = log.indexOf(value);
    if (offset < 0) fail('is lost');
    if (stint === last.stint && offset < last.offset) fail('has overtaken an earlier one');
    last = { offset, stint };
  }
}

/**
 * O5: from when the nodes of a new cluster have heard of each other until one drains or fails, all
 * name the same leader, whatever rolls over.
 */
export function checkLeaderKept(
  named: readonly NamedLeader[],
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
): void {
  const healthy = named.filter(({ askedMs, atMs }) => askedMs >= fromMs && atMs < untilMs);
  const ids = new Set(healthy.map(({ leaderId }) => leaderId));
  if (ids.size <= 1) return;
  throw new Violation('LeaderKept', `a healthy cluster has named nodes ${[...ids].join(' and ')}`);
}
