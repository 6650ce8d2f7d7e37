/** The arguments of `run()`, with their checks. */
import { checkArgument, checkOptions } from '../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../base/arguments.ts';
import { CONCURRENCY } from '../queue/queueOptions.ts';
import type { ConsumedRecord } from './consumedBatch.ts';

/** Returning finishes the record, and throwing retries it. */
export type RecordHandler<Value = Buffer, Key = Buffer> = (
  record: ConsumedRecord<Value, Key>,
) => unknown;

/** The options of `run()`. */
export interface RunOptions {
  /** How many records are handled at once. Those of one key never are. Default: 1. */
  readonly concurrency?: number;
}

const OPTIONS: OptionsOf<RunOptions> = {
  call: 'run()',
  main: 'concurrency',
  kinds: { concurrency: CONCURRENCY },
};

/** A call would not run a generator's body, so its records would be committed unhandled. */
const HANDLER: Kind = {
  wanted: 'a function that is not a generator',
  accepts: (value) =>
    typeof value === 'function' &&
    !Object.prototype.toString.call(value).endsWith('GeneratorFunction]'),
};

export interface RunSettings {
  readonly handler: RecordHandler<unknown, unknown>;
  readonly concurrency: number;
}

/** @throws {WalrusError} INVALID_CONFIG */
export function runSettingsOf<Value, Key>(
  handler: RecordHandler<Value, Key>,
  options: RunOptions,
): RunSettings {
  checkArgument('The handler of run()', handler, HANDLER);
  const { concurrency = 1 } = checkOptions(OPTIONS, options);
  return { handler: handler as RunSettings['handler'], concurrency };
}
