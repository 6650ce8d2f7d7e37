/** What the tests of topic restores share. */
import assert from 'node:assert/strict';
import type {
  StartedTopicRestore,
  TopicRestoreRequest,
  TopicRestoreStatus,
} from '../../../protocol/admin/tiering.ts';
import { LIST_TOPIC_RESTORES, RESTORE_TOPIC } from '../../../protocol/peer/tiering.ts';
import type { TieredCluster } from './tieredCluster.ts';

export async function endOf(world: TieredCluster): Promise<TopicRestoreStatus> {
  await world.until(() => world.metadata.tiering.restores.at(-1)?.stage !== 'Copying');
  return (await world.ask(LIST_TOPIC_RESTORES, null)).restores.at(-1)!;
}

export async function restore(
  world: TieredCluster,
  request: TopicRestoreRequest,
): Promise<StartedTopicRestore> {
  const started = await world.ask(RESTORE_TOPIC, request);
  const status = await endOf(world);
  assert.deepEqual([status.stage, status.failure], ['Done', '']);
  return { ...started, ...status };
}
