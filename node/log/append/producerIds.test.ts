import { expect, jest, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { Scenario } from '../../controller/testing/scenario.ts';
import { ProducerIds, REPEAT_MS } from './producerIds.ts';

test('thousands of producers that start together need two commands', async () => {
  const scenario = await Scenario.start({});
  const { metadata } = scenario.metadataLeader().parts!;
  const propose = jest.spyOn(metadata, 'propose');
  const ids = new ProducerIds(metadata, new ManualClock());
  const all = await scenario.cluster.settled(
    Promise.all(Array.from({ length: 3000 }, () => ids.take())),
  );
  expect(new Set(all.map(({ producerId }) => producerId)).size).toBe(3000);
  expect(propose).toHaveBeenCalledTimes(2);
});

test('a lost proposal is repeated before it times out, and no longer once one has succeeded', async () => {
  const scenario = await Scenario.start({});
  const { metadata } = scenario.metadataLeader().parts!;
  const lost = Promise.withResolvers<never>();
  const propose = jest.spyOn(metadata, 'propose').mockReturnValueOnce(lost.promise);
  const clock = new ManualClock();
  const taking = new ProducerIds(metadata, clock).take();
  clock.advance(REPEAT_MS);
  expect(await scenario.cluster.settled(taking)).toMatchObject({ producerEpoch: 0 });
  lost.reject(new WalrusError('TIMED_OUT', 'lost'));
  clock.advance(10 * REPEAT_MS);
  expect(propose).toHaveBeenCalledTimes(2);
});

test('the repeats end when the first proposal fails', async () => {
  const scenario = await Scenario.start({});
  const { metadata } = scenario.metadataLeader().parts!;
  const lost = Promise.withResolvers<never>();
  const propose = jest.spyOn(metadata, 'propose').mockReturnValue(lost.promise);
  const clock = new ManualClock();
  const taking = new ProducerIds(metadata, clock).take();
  clock.advance(2 * REPEAT_MS);
  lost.reject(new WalrusError('TIMED_OUT', 'lost'));
  await expect(taking).rejects.toMatchObject({ code: 'TIMED_OUT' });
  clock.advance(10 * REPEAT_MS);
  expect(propose).toHaveBeenCalledTimes(3);
});
