/** Reduces messages to what does not depend on the cluster that they belong to. */
import { toHex } from '../../../base/binary/bytes.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';

/** Topology and timing: one broker and five nodes cannot agree on them. */
const IGNORED = new Set([
  'throttleTimeMs',
  'brokers',
  'clusterId',
  'controllerId',
  'nodeEndpoints',
  'clientHost',
  'leaderId',
  'leaderEpoch',
  'currentLeader',
  'replicaNodes',
  'isrNodes',
  'replicationFactor',
]);
/** Beside an error code, clients only read what the error is about. */
const SUBJECTS = new Set(['name', 'resourceName', 'groupId', 'index', 'partitionIndex']);
/** Fields with ids that the server chooses. */
const IDS = new Set(['memberId', 'leader', 'topicId']);
const TEXT_CHARACTERS_MAX = 80;
const ERROR_NAMES = new Map<unknown, string>(
  Object.entries(KAFKA_ERROR).map(([name, code]) => [code, name]),
);

/** All error codes in a response, other than 0. */
export function errorsIn(value: unknown): number[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  return Object.entries(value).flatMap(([key, each]) =>
    /^(partitionE|e)rrorCode$/.test(key) && each !== 0 ? [each as number] : errorsIn(each),
  );
}

export class Normalizer {
  /** Server-chosen ids are numbered in order of appearance. */
  readonly #aliases = new Map<string, string>();

  request(request: unknown): string {
    return JSON.stringify(request, (key, value: unknown) => this.#leaf(key, value));
  }

  /** Sorts lists, since the protocol does not define their order. */
  response(value: unknown, key = ''): unknown {
    if (Array.isArray(value)) {
      const items = value.map((each) => this.response(each));
      return items.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    }
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) {
      return this.#leaf(key, value);
    }
    const hasFailed = 'errorCode' in value && value.errorCode !== 0;
    const kept = Object.entries(value).filter(([name]) =>
      hasFailed ? name === 'errorCode' || SUBJECTS.has(name) : !IGNORED.has(name),
    );
    return Object.fromEntries(kept.map(([name, each]) => [name, this.response(each, name)]));
  }

  #leaf(key: string, value: unknown): unknown {
    if (key === 'errorCode') return ERROR_NAMES.get(value) ?? value;
    if (value instanceof Uint8Array) return toHex(value);
    if (typeof value !== 'string') return value;
    if (IDS.has(key) && !/^(0*|f+|stranger)$/.test(value)) {
      return this.#aliases.getOrInsert(value, `#${this.#aliases.size + 1}`);
    }
    // Edge values are padded with one character.
    const run = new RegExp(`(.)\\1{${TEXT_CHARACTERS_MAX},}`, 'g');
    return value.replace(run, (all, character: string) => `${character}{${all.length}}`);
  }
}
