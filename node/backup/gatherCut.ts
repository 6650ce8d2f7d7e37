/** The metadata leader collects the log ends of a cut, and has the nodes upload their tails. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { storeError, storeProblemOf } from '../../base/system/objectStore.ts';
import type { NodeId, SegmentId } from '../../base/units.ts';
import type { Api } from '../../protocol/client/codec.ts';
import { COMMITTED_RANGES, LOG_ENDS, UPLOAD_TAILS } from '../../protocol/peer/cuts.ts';
import type {
  LogEnds,
  TailObject,
  UploadTailsRequest,
  UploadedTails,
} from '../../protocol/peer/cuts.ts';
import type { Controller } from '../controller/controller.ts';
import type { PeerRpc } from '../peers/types.ts';
import type { TieringContext } from '../tiering/settings.ts';
import type { Stores } from '../tiering/stores.ts';
import type { Coverage } from './coverage.ts';
import { tailKey } from './cutLayout.ts';
import type { CutGrade, Manifest } from './cutLayout.ts';
import { RESPONSE_MS_MAX } from './tailUploads.ts';
import type { TailUploads } from './tailUploads.ts';

const REQUEST_TIMEOUT_MS = 3 * RESPONSE_MS_MAX;
const REQUEST_COUNT_MAX = 3;
/** For one node's tails, also on a slow link. */
const UPLOAD_MS_MAX = 600_000;

export interface GatherOptions extends TieringContext {
  readonly rpc: PeerRpc;
  readonly stores: Stores;
  readonly tails: Pick<TailUploads, 'uploadFor'>;
  readonly controller: Pick<Controller, 'facts' | 'sessions'>;
}

interface Gathering {
  readonly cut: number;
  readonly folder: string;
  /** It gains what is uploaded, even if the cut is abandoned. */
  readonly coverage: Coverage;
}

export interface Gathered extends Pick<Manifest, 'owed' | 'incomplete' | 'silentNodes'> {
  readonly grade: CutGrade;
}

type NodeEnds = Omit<LogEnds, 'ranges'>;

/** @param nodeIds - Those that led a partition of the backup at the cut. */
export async function gatherCut(
  options: GatherOptions,
  gathering: Gathering,
  nodeIds: readonly NodeId[],
): Promise<Gathered> {
  const shares = await Promise.all(nodeIds.map((id) => shareOf(options, gathering, id)));
  const silentNodes = nodeIds.filter((_, at) => shares[at] === null);
  const given = shares.filter((each) => each !== null);
  const incomplete = given.flatMap(({ offline, lagging }) => [...offline, ...lagging]);
  const isLagging =
    given.some(({ lagging }) => lagging.length > 0) ||
    silentNodes.some((id) => options.controller.sessions.isAlive(id));
  const atBest = incomplete.length + silentNodes.length > 0 ? 'offline' : 'whole';
  return {
    grade: isLagging ? 'lagging' : atBest,
    owed: given.flatMap(({ owed }) => owed),
    incomplete,
    silentNodes,
  };
}

/** @returns null if the node fails. */
async function shareOf(
  options: GatherOptions,
  gathering: Gathering,
  nodeId: NodeId,
): Promise<NodeEnds | null> {
  const { cut, coverage } = gathering;
  try {
    const ends = await call(options, nodeId, LOG_ENDS, { cut });
    const offline = new Set([...ends.offline, ...(await upload(options, gathering, nodeId, ends))]);
    const missing = new Set(coverage.missing(ends.ranges).map(({ segmentId }) => segmentId));
    return {
      // A marker behind a part of its records would commit that part, or another transaction.
      owed: ends.owed.filter(({ segmentId }) => !missing.has(segmentId)),
      offline: [...offline],
      lagging: [...ends.lagging, ...[...missing].filter((id) => !offline.has(id))],
    };
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    if (storeProblemOf(error) === undefined && options.controller.sessions.isAlive(nodeId))
      options.logger.log('info', 'a node has missed a cut', {
        peerNodeId: nodeId,
        why: error.message,
      });
    return null;
  }
}

/** @returns the segments that are offline. */
async function upload(
  options: GatherOptions,
  { cut, folder, coverage }: Gathering,
  nodeId: NodeId,
  ends: LogEnds,
): Promise<readonly SegmentId[]> {
  const ranges = coverage.missing(ends.ranges);
  if (ranges.length === 0) return [];
  const request = { cut, folder, ranges };
  const uploaded = await uploadOn(options, nodeId, request).catch(async (error: unknown) => {
    if (!canStandIn(options, nodeId, error)) throw error;
    const committed = await call(options, nodeId, COMMITTED_RANGES, { ranges });
    return await options.tails.uploadFor(request, committed.ranges);
  });
  await checkShared(options, uploaded.tails[0]);
  coverage.add(cut, uploaded);
  return uploaded.offline;
}

/** Whether this node may succeed where another has failed (ADR 0311). */
function canStandIn({ self, stores }: GatherOptions, nodeId: NodeId, error: unknown): boolean {
  const problem = isWalrusError(error) ? storeProblemOf(error) : undefined;
  if (problem === undefined || problem === 'Full' || nodeId === self.nodeId) return false;
  return stores.mayWrite;
}

async function uploadOn(
  options: GatherOptions,
  nodeId: NodeId,
  request: UploadTailsRequest,
): Promise<UploadedTails> {
  const { clock } = options;
  for (const deadlineMs = clock.monotonicMs() + UPLOAD_MS_MAX; clock.monotonicMs() < deadlineMs;) {
    const uploaded = await call(options, nodeId, UPLOAD_TAILS, request);
    if (uploaded !== null) return uploaded;
  }
  throw new WalrusError('TIMED_OUT', `Its tails take more than ${UPLOAD_MS_MAX} ms`);
}

/** Each host may have a directory of its own at the same path, even with the cluster's marker. */
async function checkShared(
  { stores, settings, metadata, self }: GatherOptions,
  tail: TailObject | undefined,
): Promise<void> {
  if (tail === undefined || tail.nodeId === self.nodeId || !stores.isDirectory) return;
  const key = tailKey(metadata.state.clusterId, tail);
  if ((await stores.get(stores.own, key, { position: 0, sizeBytes: 1 })) !== null) return;
  const message = `${settings.location} lacks what node ${tail.nodeId} has just written there: all nodes must share the directory`;
  // No upload of this node disproves it.
  throw stores.failures.note('Uploads', storeError('WrongStore', message), Infinity);
}

async function call<Request, Response>(
  { rpc, metadata, controller }: GatherOptions,
  nodeId: NodeId,
  api: Api<Request, Response>,
  request: Request,
): Promise<Response> {
  for (let count = 1; ; count += 1) {
    const node = metadata.state.nodes.get(nodeId);
    if (node === undefined || !controller.sessions.isAlive(nodeId))
      throw new WalrusError('CONNECTION_FAILED', `Node ${nodeId} is down`);
    try {
      return await rpc.call(node.peerAddress, api, request, REQUEST_TIMEOUT_MS);
    } catch (error) {
      if (!isWalrusError(error, 'TIMED_OUT') || count === REQUEST_COUNT_MAX) throw error;
    }
  }
}
