/**
 * Keeps a reader's offsets in a deleted topic away from a new topic of the same name. A fetch of
 * records or of committed offsets names their topics by their ids, which only rise, and a commit
 * repeats those.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { NewOffset } from '../../../protocol/client/commitPositions.ts';
import type { FetchRequest, FetchResponse } from '../../../protocol/client/fetch.ts';
import type { FetchPositionsResponse } from '../../../protocol/client/fetchPositions.ts';
import type { NodeInfo } from '../../services/nodeInfo.ts';

/** Runs a fetch, and adds the id of each partition's topic. */
export async function withTopicIds(
  node: NodeInfo,
  { partitions }: FetchRequest,
  fetch: () => Promise<FetchResponse>,
): Promise<FetchResponse> {
  const findIds = (): number[] => partitions.map(({ topic }) => node.topicIdOf(topic));
  const earlierIds = findIds();
  const { results } = await fetch();
  const topicIds = findIds();
  const isUncertain = (at: number): boolean =>
    earlierIds[at] !== 0 && earlierIds[at] !== topicIds[at];
  return {
    results: results.map((result, at) =>
      result instanceof WalrusError || !isUncertain(at)
        ? result
        : new WalrusError('REPLICA_UNKNOWN', 'The topic was deleted during the fetch: try again'),
    ),
    topicIds,
  };
}

/** Adds the id of each committed offset's topic. */
export function withOffsetTopicIds(
  node: NodeInfo,
  response: FetchPositionsResponse,
): FetchPositionsResponse {
  const offsets = response.offsets.map((each) =>
    each.offset === undefined ? each : { ...each, topicId: node.topicIdOf(each.topic) },
  );
  return { ...response, offsets };
}

/** Drops the offsets of replaced topics, as their deletion would have after an earlier commit. */
export function withCurrentOffsets<Request extends { readonly offsets: readonly NewOffset[] }>(
  node: NodeInfo,
  request: Request,
): Request {
  const offsets = request.offsets
    .filter(({ topic, topicId = Infinity }) => topicId >= node.topicIdOf(topic))
    .map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  return { ...request, offsets };
}
