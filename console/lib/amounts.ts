/** Reads and writes the amounts in forms, with the units that the pages show. Pure. */
import { LONG_MAX } from '../../base/configs/configTypes.ts';
import { UNLIMITED } from '../../base/configs/namedNumbers.ts';
import type { NumberKind } from '../../base/configs/namedNumbers.ts';
import {
  ALL_BYTE_UNITS,
  ALL_TIME_UNITS,
  BYTE_UNITS,
  TIME_UNITS,
  readQuantity,
  showQuantity,
} from '../../base/text/quantity.ts';
import type { Unit } from '../../base/text/quantity.ts';

type Kind = NumberKind['unit'];

const UNITS = { ms: ALL_TIME_UNITS, bytes: ALL_BYTE_UNITS, count: [] };
const SHOWN_UNITS = { ms: TIME_UNITS, bytes: BYTE_UNITS, count: [] };
const EXAMPLES = {
  ms: 'a time with a unit, such as 7d, 90s or 500ms',
  bytes: 'a size with a unit, such as 10 MiB or 500 B',
  count: 'a whole number',
};
const THOUSANDS = /^[1-9]\d{0,2}(,\d{3})+(?![\d,])/;
/** To many people, `1.000` is a thousand. */
const AMBIGUOUS = /^\d+\.\d+(\/s)?$/;
const UNIT_AT_END = /[a-z]$/i;

/**
 * Reads `1d 12h`, `1.5 MiB/s`, `1,000` or `unlimited`. A time or size needs its unit: whoever types
 * `7` as a retention means days, and 7 ms would delete the topic's records.
 * @throws {Error} that names the field.
 */
export function readAmount(label: string, text: string, kind: Kind): number {
  const plain = text.trim().replace(THOUSANDS, (digits) => digits.replaceAll(',', ''));
  if (plain.toLowerCase() === 'unlimited') return UNLIMITED;
  const parts =
    kind === 'ms' ? plain.split(/(?<=[a-z])\s*(?=[\d.]+\s*[a-z])/i) : [plain.replace(/\/s$/, '')];
  const total = parts.reduce((sum, part) => sum + (readQuantity(part, UNITS[kind]) ?? NaN), 0);
  const amount = kind === 'count' ? total : Math.round(total);
  const isClear =
    kind === 'count' ? !AMBIGUOUS.test(plain) : parts.every((part) => UNIT_AT_END.test(part));
  if (Number.isSafeInteger(amount) && isClear) return amount;
  throw new Error(`${label} must be ${EXAMPLES[kind]}, not "${text}"`);
}

/** Writes an amount so that `readAmount` returns it exactly. */
export function amountText(amount: number | undefined, kind: Kind): string {
  if (amount === undefined) return '';
  if (amount === UNLIMITED) return 'unlimited';
  const units: readonly Unit[] = SHOWN_UNITS[kind];
  return amount === 0 ? `0${units.at(-1)?.name ?? ''}` : showQuantity(amount, units);
}

/** The value of a topic config as the API takes it. Negative values, such as -1, have no unit. */
export function configValueOf(name: string, text: string): string {
  const kind = configKindOf(name);
  if (kind === null || /^(-\d+)?$/.test(text.trim())) return text.trim();
  const amount = readAmount(name, text, kind);
  if (amount !== UNLIMITED) return String(amount);
  return name.includes('retention.') && !name.startsWith('delete.') ? '-1' : String(LONG_MAX);
}

/** The value of a topic config as a form shows it. */
export function configText(name: string, value: string): string {
  const kind = configKindOf(name);
  if (kind === null || !/^\d+$/.test(value)) return value;
  return Number.isSafeInteger(Number(value)) ? amountText(Number(value), kind) : 'unlimited';
}

function configKindOf(name: string): Kind | null {
  return name.endsWith('.ms') ? 'ms' : name.endsWith('.bytes') ? 'bytes' : null;
}
