import { expect, test } from '@jest/globals';
import { Ledger } from './ledger.ts';

/** Three numbers are produced. A delivery is PARTITION:OFFSET=VALUE. */
test.each([
  ['0:0=1 1:0=0 0:1=2', []],
  ['0:0=0 0:1=2', ['lost']],
  ['0:0=0 0:1=1', ['lost']],
  ['0:0=0 0:1=2 0:2=1', ['reordered']],
  ['0:0=0 0:2=1 0:1=2', ['reordered']],
  ['0:0=0 0:1=1 0:2=2 1:0=1', ['duplicated']],
  ['0:0=0 0:1=1 0:1=1 0:2=2', ['redelivered']],
  ['0:0=0 0:1=1 0:1=2 0:2=2', ['corrupt']],
  ['0:0=0 0:1=1 0:2=2 0:3=3', ['corrupt']],
  ['0:0= 0:1=1 0:2=2', ['corrupt', 'lost']],
])('Ledger judges %s as %j', (deliveries, anomalies) => {
  const ledger = new Ledger();
  expect([ledger.next(), ledger.next(), ledger.next()]).toEqual([0, 1, 2]);
  for (const delivery of deliveries.split(' ')) {
    const [partition, offset, value = ''] = delivery.split(/[:=]/);
    ledger.receive({ partition: Number(partition), offset: Number(offset), value });
  }
  expect(ledger.settle().map(({ anomaly }) => anomaly)).toEqual(anomalies);
});
