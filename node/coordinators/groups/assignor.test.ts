import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { assignPartitions } from './assignor.ts';
import type { Assignee } from './assignor.ts';

const COUNTS: Readonly<Record<string, number>> = { a: 6, b: 5, c: 1 };
const countOf = (topic: string): number => COUNTS[topic] ?? 0;

function assignee(memberId: string, topics: readonly string[], reading: Assignee['reading'] = []) {
  return { memberId, topics, reading };
}

function keys(share: Assignee['reading'] | undefined): readonly string[] {
  return (share ?? []).map(({ topic, partition }) => `${topic}${partition}`);
}

/** Rebalances until the assignment is stable. Members rejoin with the partitions they own. */
function settled(members: readonly Assignee[]): readonly Assignee[] {
  for (let round = 0; round < 20; round += 1) {
    const shares = assignPartitions(members, countOf);
    const next = members.map((each) => ({ ...each, reading: shares.get(each.memberId) ?? [] }));
    if (JSON.stringify(next) === JSON.stringify(members)) return members;
    members = next;
  }
  throw new Error('The members go on to exchange partitions');
}

describe('assignPartitions()', () => {
  test('reassigns a partition only after its owner has revoked it', () => {
    const first = settled([assignee('one', ['a'])]);
    const shares = assignPartitions([...first, assignee('two', ['a'])], countOf);
    expect([keys(shares.get('one')), keys(shares.get('two'))]).toEqual([['a0', 'a1', 'a2'], []]);
    const later = settled([...first, assignee('two', ['a'])]);
    expect(later.map(({ reading }) => keys(reading).length)).toEqual([3, 3]);
    expect(keys(later[0]?.reading)).toEqual(['a0', 'a1', 'a2']);
  });

  test('spreads each topic', () => {
    const one = settled([assignee('one', ['a', 'b'])]);
    const both = settled([...one, assignee('two', ['a', 'b'])]);
    for (const { reading } of both) {
      expect(reading.filter(({ topic }) => topic === 'a')).toHaveLength(3);
    }
  });

  test('leaves a partition that two members claim with the first', () => {
    const reading = [{ topic: 'c', partition: 0 }];
    const shares = assignPartitions(
      [assignee('one', ['c'], reading), assignee('two', ['c'], reading)],
      countOf,
    );
    expect([keys(shares.get('one')), keys(shares.get('two'))]).toEqual([['c0'], []]);
  });

  const topics = fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'gone'), { minLength: 1 });
  const reading = fc.array(
    fc.record({ topic: fc.constantFrom('a', 'b', 'c', 'gone'), partition: fc.nat(7) }),
  );

  test('converges on a balanced assignment with one owner per partition', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(topics, reading), { minLength: 1, maxLength: 8 }), (inputs) => {
        const members = settled(inputs.map(([all, read], i) => assignee(String(i), all, read)));
        const read = members.flatMap((member) => keys(member.reading));
        const wanted = new Set(members.flatMap((member) => member.topics));
        const count = [...wanted].reduce((sum, topic) => sum + countOf(topic), 0);
        expect([read.length, new Set(read).size]).toEqual([count, count]);
        for (const one of members) {
          for (const other of members) {
            const isShared = one.reading.some(({ topic }) => other.topics.includes(topic));
            if (isShared) expect(one.reading.length - other.reading.length).toBeLessThanOrEqual(1);
          }
        }
      }),
    );
  });
});
