/** A Kafka producer without idempotence. A node stays in its cluster for one (ADR 0450). */
import { CLIENT_PORT } from '../../base/net/address.ts';
import { assertDefined } from '../../base/assert.ts';
import { keyedBatch } from '../../node/compaction/testing/keyedBatches.ts';
import { pause } from '../../scripts/tools/wait.ts';
import { Wire } from '../kafka/wire.ts';
import type { TestedCluster } from './testedCluster.ts';

const TOPIC = 'fragile';
const WRITE_INTERVAL_MS = 2000;

/** Writes through a node during an action, so that no decommission can remove it meanwhile. */
export async function whileProducingThrough(
  sea: TestedCluster,
  ordinal: number,
  act: () => Promise<void>,
): Promise<void> {
  await sea.walrus(['topic', 'create', TOPIC]);
  const ip = assertDefined((await sea.pod(ordinal)).status.podIP, 'The pod has an address');
  using wire = new Wire();
  let isOver = false;
  const produce = async (): Promise<void> => {
    while (!isOver) {
      const records = keyedBatch([{ key: 'k', value: 'v' }]);
      const topicData = [{ name: TOPIC, partitionData: [{ records }] }];
      await wire.send(`${ip}:${CLIENT_PORT}`, 'Produce', 7, {
        acks: -1,
        timeoutMs: 30_000,
        topicData,
      });
      await pause(WRITE_INTERVAL_MS);
    }
  };
  await Promise.all([produce(), act().finally(() => (isOver = true))]);
}
