/** Typed keys and values. A null key and a tombstone bypass their serializer. */
import type { Kind } from '../base/arguments.ts';
import { decodeUtf8 } from '../base/binary/bytes.ts';
import { parseLosslessly, stringifyLosslessly } from './losslessJson.ts';

/** What a producer accepts without a serializer. Strings are stored as UTF-8. */
export type Data = string | Uint8Array;

export interface Serializer<T> {
  serialize(value: T, topic: string): Data;
}

export interface Deserializer<T> {
  /** @param bytes - A view of a larger buffer. */
  deserialize(bytes: Buffer, topic: string): T;
}

export interface Serde<T> extends Serializer<T>, Deserializer<T> {}

/** A serializer that may return a promise, for example to consult a schema registry. */
export interface AsyncSerializer<T> {
  serialize(value: T, topic: string): Data | PromiseLike<Data>;
}

/** A deserializer that may return a promise. */
export interface AsyncDeserializer<T> {
  /** @param bytes - A view of a larger buffer. */
  deserialize(bytes: Buffer, topic: string): T | PromiseLike<T>;
}

/** The options that give a producer its types. */
export interface Serializers<Value, Key> {
  readonly keySerializer?: AsyncSerializer<Key>;
  readonly valueSerializer?: AsyncSerializer<Value>;
}

/** The options that give a consumer its types. */
export interface Deserializers<Value = unknown, Key = unknown> {
  readonly keyDeserializer?: AsyncDeserializer<Key>;
  readonly valueDeserializer?: AsyncDeserializer<Value>;
}

/** Whether `await` would wait for a value. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return (
    typeof value === 'object' &&
    value !== null &&
    'then' in value &&
    typeof value.then === 'function'
  );
}

/** The result of a serializer or deserializer that has returned a promise. */
export class Pending {
  readonly promise: Promise<unknown>;

  private constructor(result: PromiseLike<unknown>) {
    this.promise = Promise.resolve(result);
    // Nobody awaits it if the other half of its record fails first.
    this.promise.catch(() => undefined);
  }

  /** Wraps a promise, and returns any other result as it is. */
  static ifPromise(result: unknown): unknown {
    return isPromise(result) ? new Pending(result) : result;
  }

  /** Returns what to await for a result of `ifPromise`. */
  static unwrap(result: unknown): unknown {
    return result instanceof Pending ? result.promise : result;
  }
}

/** Applies a deserializer, if there is one and there are bytes. The result may be `Pending`. */
export function deserialized(
  bytes: Buffer | null,
  deserializer: AsyncDeserializer<unknown> | undefined,
  topic: string,
): unknown {
  if (bytes === null || deserializer === undefined) return bytes;
  return Pending.ifPromise(deserializer.deserialize(bytes, topic));
}

type KeyAndValue = Readonly<Partial<Record<'key' | 'value', unknown>>>;

export function isPending(record: KeyAndValue | null | undefined): boolean {
  return record?.key instanceof Pending || record?.value instanceof Pending;
}

/** Returns the record once its key and value are no longer `Pending`. */
export async function awaited<Whole extends KeyAndValue>(record: Whole): Promise<Whole> {
  const key = await Pending.unwrap(record.key);
  const value = await Pending.unwrap(record.value);
  return { ...record, key, value };
}

/**
 * JSON in UTF-8. It throws instead of rounding an integer, or of writing a Set, a Map, an Error, a
 * promise or NaN as something else.
 * @param validate - Checks each parsed value, like `schema.parse`. Without it, `T` is unchecked.
 */
export function json<T = unknown>(validate: (parsed: unknown) => T = (any) => any as T): Serde<T> {
  return {
    serialize: stringifyLosslessly,
    deserialize: (bytes) => validate(parseLosslessly(decodeUtf8(bytes))),
  };
}

/** Strings in UTF-8. Invalid bytes are an error. */
export function utf8(): Serde<string> {
  return { serialize: (value) => value, deserialize: decodeUtf8 };
}

function withMethod(name: string): Kind {
  return {
    wanted: `an object with a ${name} method, such as json()`,
    accepts: (value) => typeof (value as Record<string, unknown> | null)?.[name] === 'function',
  };
}

export const SERIALIZER = withMethod('serialize');
export const DESERIALIZER = withMethod('deserialize');
