/**
 * Notices from the first record how a file was saved, if that is probably not what the user wants.
 * Pure.
 */
import { isWalrusError } from '../../base/errors.ts';
import { jsonRecord } from './jsonRecord.ts';
import { conversionOf, encodingOf } from './inputEncoding.ts';

const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;
/** How a line of `consume --json` begins, within so many bytes. */
const JSON_RECORD = /^\{"topic":"[^"]+","partition":\d+,"offset":\d+,"timestamp":/;
const JSON_RECORD_BYTES = 400;

export interface InputDescription {
  /** The name of the file. */
  readonly name: string;
  /** The delimiter that was given; undefined for the default. */
  readonly delimiter: Uint8Array | undefined;
  /** Whether the format was given. */
  readonly hasFormat?: boolean;
  /** Whether `--json` was given. */
  readonly hasJsonOutput?: boolean;
}

/** @returns sentences for the user, each with what to do. */
export function inputRemarks(first: Uint8Array, input: InputDescription): string[] {
  const { name, delimiter } = input;
  const encoding = encodingOf(first);
  if (encoding.name !== 'UTF-8') {
    // A delimiter with zeros shows that the user knows about UTF-16.
    if (delimiter?.includes(0) === true) return [];
    return [
      `${name} is in ${encoding.name}, so its records would be cut in the middle of characters: convert it first, with ${conversionOf(encoding)}`,
    ];
  }
  const remarks = formatRemarks(first, input);
  if (encoding.markBytes > 0) {
    remarks.push(
      `${name} begins with a byte-order mark, which --delimiter keeps in its first record: tail -c +${encoding.markBytes + 1} leaves it out`,
    );
  }
  return remarks;
}

function formatRemarks(
  first: Uint8Array,
  { name, hasFormat, hasJsonOutput }: InputDescription,
): string[] {
  const start = String.fromCharCode(...first.subarray(0, JSON_RECORD_BYTES));
  if (hasFormat === true || !start.trimStart().startsWith('{')) return [];
  const advice = 'each line is sent as a value: --format json restores the records';
  if (JSON_RECORD.test(start))
    return [`${name} looks like the output of consume --json, but ${advice}`];
  if (hasJsonOutput === true) return [`--json formats only the output, so ${advice}`];
  return hasKeyOrTime(first) ? [`${name} looks like records in JSON, but ${advice}`] : [];
}

function hasKeyOrTime(line: Uint8Array): boolean {
  try {
    const record = jsonRecord(line);
    return (record?.key ?? record?.timestampMs) !== undefined;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return false;
  }
}

/** Whether the first CR is followed by text. A zero would mean UTF-16, or no text at all. */
export function hasBareReturn(chunk: Uint8Array): boolean {
  const at = chunk.indexOf(CARRIAGE_RETURN);
  return at >= 0 && ![undefined, 0, LINE_FEED].includes(chunk[at + 1]);
}

/** For a file that only bare CRs divide. */
export function bareReturnRemark(name: string): string {
  return `${name} has bare CR line ends, so its lines make one record: --delimiter '\\r' splits them`;
}
