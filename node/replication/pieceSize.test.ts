import { expect, test } from '@jest/globals';
import { PieceSize } from './pieceSize.ts';

/** Two copies share a link, and each asks for its next piece when one arrives. */
function copyOver(bytesPerMs: number, roundTripMs: number) {
  let nowMs = 0;
  let linkFreeMs = 0;
  let bytes = 0;
  let queueMs = 0;
  const size = new PieceSize({ monotonicMs: () => nowMs });
  const request = () => {
    const piece = size.next();
    linkFreeMs = Math.max(linkFreeMs, nowMs) + piece.maxBytes / bytesPerMs;
    queueMs = Math.max(queueMs, linkFreeMs - nowMs);
    return { ...piece, arrivalMs: linkFreeMs + roundTripMs };
  };
  const pieces = [request(), request()];
  for (let count = 0; count < 2000; count += 1) {
    const { arrivalMs, maxBytes, onArrival } = pieces.shift()!;
    nowMs = arrivalMs;
    bytes += maxBytes;
    onArrival?.(maxBytes);
    pieces.push(request());
  }
  return { queueMs, utilization: bytes / bytesPerMs / nowMs, pieceBytes: bytes / 2000 };
}

test.each([100, 1000])('a link of %d Mbit/s is kept busy with a short queue', (megabits) => {
  const { queueMs, utilization } = copyOver(125 * megabits, 2);
  expect(queueMs).toBeLessThan(25);
  expect(utilization).toBeGreaterThan(0.9);
});

test('distance does not make the pieces small', () => {
  expect(copyOver(1_250_000, 30).pieceBytes).toBeGreaterThan(900_000);
});
