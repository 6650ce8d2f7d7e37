/** The options of a subscription, with their defaults and checks. */
import {
  FUNCTION,
  NON_EMPTY_STRING,
  checkArgument,
  checkOptions,
  listOf,
  required,
  wholeNumber,
} from '../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import { SESSION_MS_MAX, SESSION_MS_MIN } from '../../protocol/client/joinGroup.ts';
import { DEFAULTS, READING_KINDS } from './consumerOptions.ts';
import type { ReadingOptions } from './consumerOptions.ts';
import type { ReadingSettings } from './reading.ts';
import { startPosition } from './startPosition.ts';
import type { StartPosition } from './startPosition.ts';
import type { RebalanceCallbacks } from './rebalanceListener.ts';
import type { Deserializers } from '../serializers.ts';

type GivenOptions = MemberOptions & Deserializers & RebalanceCallbacks<unknown>;

/** What a member reads, and in which group. Times in ms. */
export interface MemberOptions extends ReadingOptions {
  /** The consumer group to join. */
  readonly group: string;
  readonly topics: readonly string[];
  /** After this time without a heartbeat, the group rebalances. Default 5 s. */
  readonly sessionTimeoutMs?: number;
}

/** The options with the defaults. */
export interface SubscriptionSettings extends ReadingSettings, RebalanceCallbacks<unknown> {
  readonly group: string;
  readonly topics: readonly string[];
  readonly from: Exclude<StartPosition, { readonly type: 'offset' }>;
  readonly sessionTimeoutMs: number;
}

/** Partitions that are added wait until the node has answered the fetch before. */
const MAX_WAIT_MS = 1000;
const SESSION_TIMEOUT_MS = 5000;

const OPTIONS: OptionsOf<GivenOptions> = {
  call: 'subscribe()',
  main: 'topics',
  kinds: {
    group: required(NON_EMPTY_STRING),
    topics: required(listOf('topics', NON_EMPTY_STRING)),
    sessionTimeoutMs: wholeNumber(SESSION_MS_MIN, SESSION_MS_MAX),
    ...READING_KINDS,
    onAssigned: FUNCTION,
    onRevoked: FUNCTION,
    onLost: FUNCTION,
  },
};

const SHARED_START: Kind = {
  wanted: '"earliest", "latest" or a time, as each partition has its own offsets',
  accepts: (value) => value !== 'offset',
};

/** @throws {WalrusError} INVALID_CONFIG */
export function settingsOf(options: GivenOptions): SubscriptionSettings {
  const { from: at = 'earliest', ...checked } = checkOptions(OPTIONS, options);
  if (checked.topics.length === 0) {
    throw new WalrusError('INVALID_CONFIG', 'Option "topics" of subscribe() is an empty list');
  }
  const from = startPosition('option "from" of subscribe()', at);
  checkArgument('Option "from" of subscribe()', from.type, SHARED_START);
  return {
    ...DEFAULTS,
    maxWaitMs: MAX_WAIT_MS,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    ...checked,
    topics: [...new Set(checked.topics)],
    from: from as SubscriptionSettings['from'],
  };
}
