/**
 * Requests to the admin API that any node can answer, and that take effect once however often they
 * are repeated.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { WalrusError, isWalrusError } from '../base/errors.ts';
import type { Admin } from '../client/index.ts';

/** How long to ask again while the nodes know no metadata leader: longer than an election. */
const LEADERLESS_MS_MAX = 5000;
const ASK_AGAIN_MS = 100;

/** A client that knows them, or the HTTP address of the only one to ask. */
type Nodes = Pick<Admin, 'describeCluster'> | string;

/**
 * Asks the nodes that are up until one answers, even if the metadata leader changes.
 * @param ask - Asks one node. It reads everything that it depends on, such as the epoch, again each
 *   time.
 * @throws {WalrusError} The refusal of the node.
 */
export async function askAnyNode<Answer>(
  admin: Nodes,
  ask: (httpAddress: string) => Promise<Answer>,
): Promise<Answer> {
  const deadlineMs = performance.now() + LEADERLESS_MS_MAX;
  for (;;) {
    try {
      return await askEach(admin, ask);
    } catch (error) {
      if (!isAskedAgain(error) || performance.now() >= deadlineMs) throw error;
    }
    await sleep(ASK_AGAIN_MS);
  }
}

/** Asks all nodes, one after the other. */
async function askEach<Answer>(
  admin: Nodes,
  ask: (httpAddress: string) => Promise<Answer>,
): Promise<Answer> {
  if (typeof admin === 'string') return await ask(admin);
  let failure = new WalrusError('METADATA_UNAVAILABLE', 'No node is known to be up');
  const { nodes } = await admin.describeCluster();
  for (const { httpAddress } of nodes.filter(({ isAlive }) => isAlive)) {
    try {
      return await ask(httpAddress);
    } catch (error) {
      if (!isAskedAgain(error)) throw error;
      failure = error;
    }
  }
  throw failure;
}

/** Another node may know more, or the same one after a moment. */
function isAskedAgain(error: unknown): error is WalrusError {
  if (isWalrusError(error, 'CONFLICT')) return error.details['reason'] === 'StaleEpoch';
  return isWalrusError(
    error,
    'CONNECTION_FAILED',
    'METADATA_UNAVAILABLE',
    'NOT_LEADER',
    'TIMED_OUT',
  );
}
