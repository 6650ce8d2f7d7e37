import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { encodeTextReply } from '../../../protocol/text.ts';
import { OK_REPLY, ReplyQueue } from './replyQueue.ts';

test('replies are sent in command order, whatever order they complete in', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(3), { minLength: 1, maxLength: 60 }), fc.nat(), (kinds, seed) => {
      const queue = new ReplyQueue();
      const replies = kinds.map((kind, index) =>
        kind > 0 ? OK_REPLY : encodeTextReply({ type: 'ERR', message: String(index) }),
      );
      const slots = replies.map(() => queue.reserve(10));
      const order = slots
        .map((slot, index) => ({ slot, index, rank: (index * 7919 + seed) % 31 }))
        .sort((a, b) => a.rank - b.rank || a.index - b.index);
      const written: Uint8Array[] = [];
      for (const { slot, index } of order) {
        queue.fill(slot, replies[index] ?? OK_REPLY);
        const ready = queue.takeReady();
        if (ready !== null) written.push(ready);
      }
      expect(concatBytes(written)).toEqual(concatBytes(replies));
      expect([queue.size, queue.sizeBytes]).toEqual([0, 0]);
    }),
  );
});

test('single and pipelined commands count against memory until their replies are sent', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(8), { maxLength: 80 }), (steps) => {
      const queue = new ReplyQueue();
      const model: { slot: number; sizeBytes: number; reply: Uint8Array | null }[] = [];
      for (const [index, step] of steps.entries()) {
        const open = model.filter(({ reply }) => reply === null);
        const next = open[step % Math.max(1, open.length)];
        if (step < 3) {
          model.push({ slot: queue.reserve(index + 1), sizeBytes: index + 1, reply: null });
        } else if (step < 6 && next !== undefined) {
          next.reply = step < 5 ? OK_REPLY : encodeTextReply({ type: 'ERR', message: `${index}` });
          queue.fill(next.slot, next.reply);
        } else {
          const ready: Uint8Array[] = [];
          while (model[0]?.reply) ready.push(model.shift()!.reply!);
          expect(queue.takeReady()).toEqual(ready.length === 0 ? null : concatBytes(ready));
        }
        const sizeBytes = model.reduce((sum, each) => sum + each.sizeBytes, 0);
        expect([queue.size, queue.sizeBytes]).toEqual([model.length, sizeBytes]);
        if (model[0] !== undefined) expect(queue.firstUnwritten).toBe(model[0].slot);
      }
    }),
  );
});
