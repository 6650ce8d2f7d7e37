/** The metadata and the turns at the engine, for the registry's services. It authorizes nothing. */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { KeyedSemaphore } from '../../../base/scheduling/keyedSemaphore.ts';
import { inTurns } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import type { SchemaEngine, SchemaJobs } from '../../../base/schemas/engine.ts';
import { sleep } from '../../../base/system/clock.ts';
import { PacedBarrier } from '../../metadata/pacedBarrier.ts';
import type { Caller } from '../../security/authorizer.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { ApplyValue } from '../../state/applyResult.ts';
import type { CommandOf } from '../../state/commands.ts';
import { findProblem } from '../../state/schemas/checks.ts';
import type { Schemas } from '../../state/schemas/schemaTable.ts';
import type { Metadata } from '../../state/types.ts';

type Context = ServerContext<'metadata'>;

/** Requests within this time share one read barrier. */
const BARRIER_INTERVAL_MS = 2;
/** Clients give up after about a minute. */
export const QUEUE_MS_MAX = 30_000;
/**
 * A registration is three jobs, with read barriers between them. The user of a slow job pauses
 * after it, or else its next jobs would get into each of those gaps.
 */
const SLOW_JOB_MS = 100;
const PAUSE_MS_MAX = 250;
/** Each conflict means that another node has changed the subject. */
const ATTEMPT_COUNT_MAX = 100;

export class RegistryBackend {
  readonly #context: Context;
  readonly #barrier: PacedBarrier;
  readonly #clients = new KeyedSemaphore(1);
  readonly #engineTurns = new KeyedSemaphore(1);
  readonly #listers = new KeyedSemaphore(1);
  readonly #subjects = new KeyedSemaphore(1);

  constructor(context: Context) {
    this.#context = context;
    this.#barrier = new PacedBarrier({
      clock: context.clock,
      intervalMs: BARRIER_INTERVAL_MS,
      barrier: () => context.metadata.barrier(),
    });
  }

  get isEnabled(): boolean {
    return this.#context.schemaEngine !== undefined;
  }

  get metadata(): Metadata {
    return this.#context.metadata.state;
  }

  /** Read it again after each await: a snapshot replaces it. */
  get table(): Schemas {
    return this.metadata.schemas;
  }

  /** @throws {WalrusError} FEATURE_UNAVAILABLE if the registry is off. */
  requireEngine(): SchemaEngine {
    const { schemaEngine } = this.#context;
    if (schemaEngine !== undefined) return schemaEngine;
    throw new WalrusError(
      'FEATURE_UNAVAILABLE',
      'The schema registry is off: turn on the node setting schemaRegistry (docs/schemas.md)',
    );
  }

  /** Resolves once this node knows every earlier change. @throws {WalrusError} if it cannot. */
  catchUp(): Promise<void> {
    return this.#barrier.wait();
  }

  /** As `catchUp`. @returns false if that has not succeeded in time. */
  tryCatchUp(withinMs: number): Promise<boolean> {
    return this.#barrier.waitAtMost(withinMs);
  }

  /**
   * Each user has one place in line, so a user with slow schemas delays others by one job.
   * @param prepare - Is called at the job's turn, so that a waiting job holds no input.
   */
  run<Name extends keyof SchemaJobs>(
    caller: Caller,
    name: Name,
    prepare: () => Parameters<SchemaJobs[Name]>[0],
  ): Promise<ReturnType<SchemaJobs[Name]>> {
    const { clock } = this.#context;
    const result = Promise.withResolvers<ReturnType<SchemaJobs[Name]>>();
    const runJob = async (): Promise<number> => {
      const startMs = clock.monotonicMs();
      await this.requireEngine().run(name, prepare()).then(result.resolve, result.reject);
      return clock.monotonicMs() - startMs;
    };
    this.#inTurn(this.#clients, identify(caller), async () => {
      const durationMs = await this.#inTurn(this.#engineTurns, '', runJob);
      if (durationMs >= SLOW_JOB_MS) await sleep(clock, Math.min(durationMs / 2, PAUSE_MS_MAX));
    }).catch(result.reject);
    return result.promise;
  }

  /**
   * Runs work that takes many turns of the event loop. Each user runs one at a time, since every
   * step of another user's request waits for a slice of each.
   */
  runSliced<Result>(caller: Caller, work: Sliced<Result>): Promise<Result> {
    return this.#inTurn(this.#listers, identify(caller), () => inTurns(this.#context.clock, work));
  }

  /**
   * Runs a change with the latest metadata, and again whenever another node has come first. This
   * node's changes of one subject take turns, so that they do not conflict with each other.
   */
  change<Result>(subject: string, attempt: () => Promise<Result>): Promise<Result> {
    return this.#inTurn(this.#subjects, subject, async () => {
      for (let count = 1; ; count += 1) {
        await this.catchUp();
        try {
          return await attempt();
        } catch (error) {
          if (!isWalrusError(error, 'CONFLICT') || count >= ATTEMPT_COUNT_MAX) throw error;
        }
      }
    });
  }

  /** @throws {WalrusError} As `findProblem` and `MetadataService.propose`. */
  async propose(
    command: CommandOf<'AlterSubject' | 'MoveSchemaIds' | 'ReserveSchemaIds'>,
  ): Promise<ApplyValue> {
    const problem = command.type === 'AlterSubject' ? findProblem(this.metadata, command) : null;
    if (problem !== null) throw problem;
    const result = await this.#context.metadata.propose(command);
    if (!result.ok) throw new WalrusError(result.code, result.message);
    return result.value;
  }

  async #inTurn<Result>(
    turns: KeyedSemaphore,
    key: string,
    work: () => Promise<Result>,
  ): Promise<Result> {
    const permit = turns.request(key);
    const timeout = Promise.withResolvers<boolean>();
    const timer = this.#context.clock.setTimer(QUEUE_MS_MAX, () => timeout.resolve(false));
    try {
      const isGranted = await Promise.race([permit.granted.then(() => true), timeout.promise]);
      timer.cancel();
      if (isGranted) return await work();
      this.#context.noteBound('SchemaChecks');
      throw new WalrusError(
        'OVERLOADED',
        'overloaded: too many schemas wait for a check, try again',
      );
    } finally {
      permit.release();
    }
  }
}

/** Clients without an account are told apart by their host. */
function identify({ user, account, host }: Caller): string {
  return account === null ? `${user} ${host}` : user;
}
