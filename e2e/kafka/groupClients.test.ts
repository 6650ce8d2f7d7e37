import { expect, test } from '@jest/globals';
import { recordIn, valueIn } from './groupClients.ts';

test("parses the output of Kafka's verifiable clients", () => {
  const place = { topic: 't', partition: 1, offset: 5, value: 'v' };
  const line = JSON.stringify({ name: 'record_data', key: null, ...place });
  expect(recordIn(line)).toMatchObject(place);
  expect(recordIn('{"name":"startup_complete"}')).toBeNull();
  expect(valueIn('{"name":"producer_send_success","value":"v"}')).toBe('v');
  expect(valueIn('{"name":"producer_send_error","value":"v"}')).toBeNull();
});
