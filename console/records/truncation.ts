/** A list keeps only the start of each key and value. */
import type { Data, HttpRecord } from '../../protocol/http/records.ts';

/** Most records with a schema fit, and so need no request of their own to be decoded. */
export const PREVIEW_BYTES = 3072;
const BASE64_LENGTH = (PREVIEW_BYTES / 3) * 4;

/** Whether binary data of a truncated record may lack its end. A node cuts up to 3 bytes early. */
export function mayBeCut(data: Data): boolean {
  return data !== null && typeof data !== 'string' && data.base64.length >= BASE64_LENGTH - 4;
}

/** Truncates a record that was read whole. */
export function truncated(record: HttpRecord): HttpRecord {
  if (record.sizeBytes <= PREVIEW_BYTES || record.isTruncated === true) return record;
  // Without the copy, a slice would keep its whole string in memory.
  return structuredClone({
    ...record,
    key: cut(record.key),
    value: cut(record.value),
    headers: [],
    isTruncated: true,
  });
}

function cut(data: Data): Data {
  if (typeof data === 'string') return data.slice(0, PREVIEW_BYTES);
  return data && { base64: data.base64.slice(0, BASE64_LENGTH) };
}
