/** The writers that Avro and Protobuf payloads share: a new one would allocate several times. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';

/** Those that are not in use. Calls nest, so there are as many as the deepest value has needed. */
const spares: BinaryWriter[] = [];

/** Returns a copy of what `write` has written. A writer is not reused after a failure. */
export function collectBytes(write: (output: BinaryWriter) => void): Uint8Array {
  const output = spares.pop() ?? new BinaryWriter();
  write(output);
  const bytes = output.finish();
  spares.push(output);
  return bytes;
}
