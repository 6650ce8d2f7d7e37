/**
 * Makes space for new transactional ids at their limit. The least recently used finished ids go,
 * and first those of a crowd: Flink takes a new id for each checkpoint and subtask, which must not
 * cost a quiet producer of another application its only one.
 */
import { inTurns, sortedInSlices, visitEach } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { maxTransactionalIdsAt } from '../../state/limits.ts';
import type { TransactionalId } from '../../state/transactions.ts';

type Context = ServerContext<'bounds' | 'metadata' | 'steps'>;

/** Finding them visits all ids, so this share of the limit goes at once. */
const EVICTED_SHARE = 0.01;
/** Ids that differ only in their numbers are a crowd from this share of all ids on. */
const CROWD_SHARE_MIN = 0.1;

/** Hexadecimal numbers count too, as in UUIDs. */
function familyOf(id: string): string {
  return id.replace(/[\da-f]+/gi, (run) => (/\d/.test(run) ? '0' : run));
}

function* victimsAmong(ids: readonly TransactionalId[], count: number): Sliced<TransactionalId[]> {
  const finished: TransactionalId[] = [];
  const families = new Map<string, TransactionalId[]>();
  let largest: TransactionalId[] = [];
  yield* visitEach(ids, (record) => {
    if (record.open !== null || record.decided.length > 0) return;
    finished.push(record);
    const name = familyOf(record.transactionalId);
    const family = families.getOrInsertComputed(name, () => []);
    if (family.push(record) > largest.length) largest = family;
  });
  const among = largest.length >= CROWD_SHARE_MIN * ids.length ? largest : finished;
  return (yield* sortedInSlices(among, ({ usedAtMs }) => usedAtMs)).slice(0, count);
}

export class IdEviction {
  readonly #context: Context;
  #running: Promise<boolean> | null = null;

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Concurrent calls share one eviction. An id that is used meanwhile stays.
   * @returns false if every id has an unfinished transaction.
   * @throws {WalrusError} The failure of a proposal.
   */
  makeSpace(): Promise<boolean> {
    return (this.#running ??= this.#evict().finally(() => (this.#running = null)));
  }

  async #evict(): Promise<boolean> {
    const { clock, logger, steps, bounds } = this.#context;
    const metadata = this.#context.metadata.state;
    const limit = maxTransactionalIdsAt(metadata);
    if (metadata.transactions.byId.size < limit) return true;
    const ids = [...metadata.transactions.byId.values()];
    const victims = await inTurns(clock, victimsAmong(ids, Math.ceil(EVICTED_SHARE * limit)));
    const latest = victims.at(-1);
    if (latest === undefined) return false;
    await Promise.all(
      victims.map(({ transactionalId, usedAtMs }) =>
        steps.submit({ type: 'Expire', transactionalId, usedAtMs }),
      ),
    );
    bounds.note('TransactionalIds');
    logger.log('info', 'transactional ids were evicted at their limit', {
      limit,
      count: victims.length,
      latest: latest.transactionalId,
      idleMs: Math.floor(clock.wallMs()) - latest.usedAtMs,
    });
    return true;
  }
}
