/**
 * Shows Avro's logical types, and reads them back.
 * One that is unknown, or does not fit its value, is ignored.
 * @see Avro specification, "Logical Types"
 */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { toBase64 } from '../../base/binary/base64.ts';
import { fromHex } from '../../base/binary/bytes.ts';
import { Input, exact } from './input.ts';
import {
  DAY_SECONDS,
  decimalText,
  instantText,
  parseDecimal,
  parseInstant,
  parseScaled,
  parseTime,
  timeText,
  twosComplement,
  uuidText,
} from './scalars.ts';
import { inField, mismatch, numberText, toBytes, toFields, toInteger } from './values.ts';

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const UUID_BYTES = 16;
const DURATION_BYTES = 12;

export interface Annotated {
  readonly logicalType?: string | undefined;
  readonly scale?: number | undefined;
  readonly precision?: number | undefined;
}

/** Each returns undefined for what has no such form. */
interface NumberForm {
  show(count: bigint): string | undefined;
  parse(text: string): bigint | undefined;
}

const NUMBER_FORMS = new Map<string, NumberForm>();
NUMBER_FORMS.set('date', {
  show: (days) => instantText(days * DAY_SECONDS, 0)?.split('T')[0],
  parse(text) {
    const seconds = parseInstant(`${text}T00:00:00Z`, 0);
    return seconds === undefined ? undefined : seconds / DAY_SECONDS;
  },
});
for (const [unit, digits] of Object.entries({ millis: 3, micros: 6, nanos: 9 })) {
  NUMBER_FORMS.set(`time-${unit}`, {
    show: (count) => timeText(count, digits),
    parse: (text) => parseTime(text, digits),
  });
  NUMBER_FORMS.set(`timestamp-${unit}`, {
    show: (count) => instantText(count, digits),
    parse: (text) => parseInstant(text, digits),
  });
  NUMBER_FORMS.set(`local-timestamp-${unit}`, {
    show: (count) => instantText(count, digits)?.slice(0, -1),
    parse: (text) => parseInstant(`${text}Z`, digits),
  });
}

export function isTime({ logicalType = '' }: Annotated): boolean {
  return NUMBER_FORMS.has(logicalType);
}

/** Shows an int or a long. */
export function shownNumber(value: bigint, { logicalType = '' }: Annotated): number | string {
  return NUMBER_FORMS.get(logicalType)?.show(value) ?? exact(value);
}

/** Shows bytes or a fixed. */
export function shownBytes(bytes: Uint8Array, { logicalType, scale = 0 }: Annotated): unknown {
  const input = new Input(bytes);
  if (logicalType === 'decimal') return decimalText(bytes, scale);
  if (logicalType === 'big-decimal')
    return decimalText(input.take(input.zigzag()), Number(input.zigzag()));
  if (logicalType === 'uuid' && bytes.length === UUID_BYTES) return uuidText(bytes);
  if (logicalType !== 'duration' || bytes.length !== DURATION_BYTES) return toBase64(bytes);
  const next = (): number => input.view(4).getUint32(0, true);
  return { months: next(), days: next(), milliseconds: next() };
}

/** The inverse of `shownNumber`. It also takes the plain number, but not as a text. */
export function parseShownNumber(
  value: unknown,
  { logicalType = '' }: Annotated,
  bits: 32 | 64,
): bigint {
  const form = NUMBER_FORMS.get(logicalType);
  if (form === undefined || typeof value !== 'string') return toInteger(value, bits);
  // "20260131" means a day in 2026. Only a count beyond every calendar is shown in digits.
  const isCount =
    /^-?\d{1,20}$/.test(value) && shownNumber(BigInt(value), { logicalType }) === value;
  const count = isCount ? BigInt(value) : form.parse(value);
  if (count !== undefined && BigInt.asIntN(bits, count) === count) return count;
  throw mismatch(`a ${logicalType} such as ${form.show(0n)}`, value);
}

/** The inverse of `shownBytes`. @param size - Of a fixed; null for bytes. */
export function parseShownBytes(value: unknown, type: Annotated, size: number | null): Uint8Array {
  const { logicalType } = type;
  if (logicalType === 'decimal') return parseFixedScale(value, type, size ?? 1);
  if (logicalType === 'big-decimal') return parseBigDecimal(value);
  if (logicalType === 'uuid' && size === UUID_BYTES) {
    if (typeof value !== 'string' || !UUID.test(value)) throw mismatch('a UUID', value);
    return fromHex(value.replaceAll('-', '').toLowerCase());
  }
  if (logicalType !== 'duration' || size !== DURATION_BYTES) return toBytes(value);
  const output = new BinaryWriter();
  for (const name of ['months', 'days', 'milliseconds']) {
    const part = toFields(value)[name] ?? null;
    output.fixed32(Number(inField(name, () => toInteger(part, 32, false))));
  }
  return output.finish();
}

function parseFixedScale(value: unknown, type: Annotated, sizeMin: number): Uint8Array {
  const { scale = 0, precision = Infinity } = type;
  const unscaled = parseScaled(numberText(value), scale);
  if (unscaled === undefined) throw mismatch(`a decimal with up to ${scale} decimals`, value);
  if (String(unscaled).replace('-', '').length > precision)
    throw mismatch(`a decimal of up to ${precision} digits`, value);
  return twosComplement(unscaled, sizeMin);
}

function parseBigDecimal(value: unknown): Uint8Array {
  const decimal = parseDecimal(numberText(value));
  if (decimal === undefined) throw mismatch('a decimal', value);
  const bytes = twosComplement(decimal.value);
  return new BinaryWriter().sint64(bytes.length).raw(bytes).sint64(decimal.scale).finish();
}
