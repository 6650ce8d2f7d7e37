/** Splits a stream of Kafka's protocol into frames. */
export const LENGTH_BYTES = 4;
/** Above Kafka's default `socket.request.max.bytes`, and any fetch response of a node. */
const FRAME_BYTES_MAX = 128 * 1024 * 1024;
const TLS_HANDSHAKE = 0x1603;

/** Yields each frame with its length. @throws {Error} if the stream has another protocol. */
export async function* framesOf(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let chunks: Buffer[] = [];
  let missingBytes = LENGTH_BYTES;
  for await (const chunk of stream) {
    chunks.push(chunk);
    missingBytes -= chunk.length;
    if (missingBytes > 0) continue;
    let rest = Buffer.concat(chunks);
    for (let size = neededBytes(rest); size <= rest.length; size = neededBytes(rest)) {
      yield rest.subarray(0, size);
      rest = rest.subarray(size);
    }
    chunks = [rest];
    missingBytes = neededBytes(rest) - rest.length;
  }
}

function neededBytes(start: Buffer): number {
  if (start.length < LENGTH_BYTES) return LENGTH_BYTES;
  const length = start.readUInt32BE();
  if (length <= FRAME_BYTES_MAX) return LENGTH_BYTES + length;
  throw new Error(
    start.readUInt16BE() === TLS_HANDSHAKE
      ? 'A client tried TLS, which the proxy adds itself. Set security.protocol to SASL_PLAINTEXT, or to PLAINTEXT without a user'
      : "The proxy serves only Kafka's protocol",
  );
}
