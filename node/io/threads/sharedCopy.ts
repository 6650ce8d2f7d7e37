/** Makes copies into and out of shared memory as fast as any other (base/binary/copy.ts). */
import { installCopy } from '../../../base/binary/copy.ts';

interface Fillable {
  fill(value: Uint8Array, start: number, end: number): void;
}

/** Of Node's ways to copy, only `fill` is a plain `memcpy` whichever side is shared. */
function copyByFill(target: Uint8Array, source: Uint8Array, at: number): void {
  (Buffer.prototype as Fillable).fill.call(target, source, at, at + source.length);
}

/** Each thread that touches shared buffers calls this first. */
export function installSharedCopy(): void {
  installCopy(copyByFill);
}
