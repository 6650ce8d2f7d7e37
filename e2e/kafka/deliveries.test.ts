/** The suite with real Kafka clients finds what they may not see. */
import { expect, test } from '@jest/globals';
import { Deliveries } from './deliveries.ts';
import { recordIn, valueIn } from './groupClients.ts';

const record = (offset: number, value: string) => recordIn(`t\t0\t${offset}\tkey\t${value}\t\t1`)!;

test('only what was not committed may come again', () => {
  const deliveries = new Deliveries();
  for (const offset of [0, 1, 2]) deliveries.add(record(offset, `value-${offset}`));
  deliveries.committed(new Map([[0, 2]]));
  deliveries.committed(new Map([[0, 3]]));
  deliveries.add(record(2, 'value-2'));
  expect([deliveries.problems, deliveries.repeatsCount]).toEqual([[], 1]);
  deliveries.add(record(1, 'value-1'));
  expect(deliveries.problems).toEqual(['0/1 came again after the group had committed 2']);
});

test('a replaced member may read on, but nobody may start before the committed offset', () => {
  const deliveries = new Deliveries();
  deliveries.add(record(0, 'value-0'), 1);
  for (const offset of [1, 2]) deliveries.add(record(offset, `value-${offset}`), 2);
  for (let times = 0; times < 2; times += 1) deliveries.committed(new Map([[0, 3]]));
  deliveries.add(record(1, 'value-1'), 1);
  expect(deliveries.problems).toEqual([]);
  deliveries.add(record(2, 'value-2'), 3);
  expect(deliveries.problems).toEqual(['0/2 came again after the group had committed 3']);
});

test('what is stored twice or missing is found', () => {
  const deliveries = new Deliveries();
  deliveries.add(record(0, 'a'));
  deliveries.add(record(7, 'a'));
  expect(deliveries.problems).toEqual(['a is stored twice: at 0/0 and 0/7']);
  expect(deliveries.missing(['a', 'b'])).toEqual(['b']);
});

test("the lines of Kafka's own programs are read, too", () => {
  const place = { topic: 't', partition: 1, offset: 5, value: 'v' };
  const line = JSON.stringify({ name: 'record_data', key: null, ...place });
  expect(recordIn(line)).toMatchObject(place);
  expect(recordIn('{"name":"startup_complete"}')).toBeNull();
  expect(valueIn('{"name":"producer_send_success","value":"v"}')).toBe('v');
  expect(valueIn('{"name":"producer_send_error","value":"v"}')).toBeNull();
});
