/** Tells a damaged object from responses that were damaged on their way. */
import { concatBytes } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { isWalrusError } from '../../base/errors.ts';
import { storeError } from '../../base/system/objectStore.ts';

/** An object is damaged once it has given the same wrong response this often. */
const SAME_COUNT = 3;
const ATTEMPT_COUNT_MAX = 10;

export type ObjectDamage = 'missing' | 'corrupt';

/**
 * Downloads until a response is intact.
 * @param decode - Returns null, or throws MALFORMED, for wrong bytes.
 * @throws {WalrusError} A `storeError`, also if the responses keep changing.
 */
export async function intactContent<T extends object>(
  key: string,
  download: () => Promise<readonly Uint8Array[] | null>,
  decode: (bytes: Uint8Array) => T | null,
): Promise<T | ObjectDamage> {
  const checksums: (number | null)[] = [];
  while (checksums.length < ATTEMPT_COUNT_MAX) {
    const pieces = await download();
    const bytes = pieces && concatBytes(pieces);
    const content = bytes && decodedOrNull(bytes, decode);
    if (content !== null) return content;
    const checksum = bytes && crc32c(bytes);
    checksums.push(checksum);
    if (checksums.filter((each) => each === checksum).length === SAME_COUNT)
      return bytes === null ? 'missing' : 'corrupt';
  }
  throw storeError('Failed', `Cannot download ${key}: each response has different bytes`);
}

function decodedOrNull<T>(bytes: Uint8Array, decode: (bytes: Uint8Array) => T | null): T | null {
  try {
    return decode(bytes);
  } catch (error) {
    if (!isWalrusError(error, 'MALFORMED')) throw error;
    return null;
  }
}
