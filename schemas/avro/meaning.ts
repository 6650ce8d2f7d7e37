/**
 * What a logical type makes of a stored value. Avro's resolution ignores this, so a reader would
 * take milliseconds for microseconds, or 1234.56 for 12.3456.
 * @see Avro specification, "Logical Types"
 */
import type { JsonObject, JsonValue } from '../document/value.ts';
import { isSignedInteger } from './defaults.ts';
import type { AvroType, Meaning } from './types.ts';

const TIMESTAMPS = ['millis', 'micros', 'nanos'].flatMap((unit) => [
  `timestamp-${unit}`,
  `local-timestamp-${unit}`,
]);

/** Readers ignore a logical type that is unknown, or is on another type. */
const LOGICAL_TYPES: Partial<Record<AvroType['kind'], readonly JsonValue[]>> = {
  int: ['date', 'time-millis'],
  long: ['time-micros', ...TIMESTAMPS],
  string: ['uuid'],
  bytes: ['decimal', 'big-decimal'],
  fixed: ['decimal', 'uuid', 'duration'],
};

export function readMeaning(kind: AvroType['kind'], json: JsonObject): Meaning | undefined {
  const name = json.get('logicalType');
  if (typeof name !== 'string' || !LOGICAL_TYPES[kind]?.includes(name)) return undefined;
  if (name !== 'decimal') return { name };
  return {
    name: `decimal with scale ${toCount(json.get('scale')) ?? 0}`,
    precision: toCount(json.get('precision')),
  };
}

function toCount(value: JsonValue | undefined): number | undefined {
  return isSignedInteger(value, 32) ? value.toNumber() : undefined;
}
