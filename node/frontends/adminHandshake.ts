/**
 * Recognizes the `walrus` command and the operator by their first bytes, so that they reach a node
 * that is short of memory. Any client may claim these names: that gains a slot, but no permission.
 */
import { ByteReader } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { decodeRequest, decodeRequestHeader } from '../../protocol/client/frames.ts';
import { CLIENT_MAGIC } from '../../protocol/dialect.ts';
import { FRAME_HEADER_BYTES } from '../../protocol/frame.ts';

const ADMIN_CLIENT_NAMES = ['walrus-cli', 'walrus-operator'];
const HANDSHAKE_BYTES_MAX = 256;

/**
 * @param first - Of a connection in the binary protocol.
 * @returns null until enough has arrived.
 */
export function isAdminHandshake(first: Uint8Array): boolean | null {
  const start = CLIENT_MAGIC.length + FRAME_HEADER_BYTES;
  if (first.length < start) return null;
  const sizeBytes = new ByteReader(first.subarray(CLIENT_MAGIC.length), 'frame header').u32();
  if (sizeBytes > HANDSHAKE_BYTES_MAX) return false;
  if (first.length < start + sizeBytes) return null;
  const frame = first.subarray(start, start + sizeBytes);
  try {
    const call = decodeRequest(frame, decodeRequestHeader(frame));
    return call.name === 'Handshake' && ADMIN_CLIENT_NAMES.includes(call.request.clientName);
  } catch (error) {
    if (isWalrusError(error)) return false;
    throw error;
  }
}
