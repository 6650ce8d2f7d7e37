/** Finds the topics that only grow. */
import { isWalrusError } from '../../base/errors.ts';
import type { Admin } from '../../client/index.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';

const ASKED_AT_ONCE_MAX = 16;

/** Lists the topics with neither retention nor compaction; null if they cannot be described. */
export async function topicsKeptForever(admin: Admin): Promise<string[] | null> {
  try {
    const found = await mapAtOnce(await admin.listTopics(), ASKED_AT_ONCE_MAX, async ({ name }) => {
      const configs = await admin.describeTopicConfigs(name);
      if (configs.retentionMs === undefined) return null; // hidden from a user with only Write
      const limits = [configs.retentionMs.value, configs.retentionBytes?.value];
      const isCompacted = String(configs['cleanup.policy']?.value).includes('compact');
      return isCompacted || limits.some(Number.isFinite) ? [] : [name];
    });
    return found.every((names) => names !== null) ? found.flat() : null;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return null;
  }
}
