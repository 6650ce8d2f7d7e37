/** Which nodes are asked, and asked again, while the metadata change their leader. */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../base/errors.ts';
import type { Admin } from '../client/index.ts';
import { askAnyNode } from './anyNode.ts';

type Cluster = Awaited<ReturnType<Admin['describeCluster']>>;

/** Of three nodes the second one is down. */
const admin = {
  describeCluster: () => {
    const node = { nodeId: 1, clientAddress: '', peerAddress: '', zone: '', diskId: '' };
    const nodes = ['a', 'b', 'c'].map((httpAddress) => {
      return { ...node, httpAddress, isAlive: httpAddress !== 'b' };
    });
    return Promise.resolve({ nodes } as unknown as Cluster); // nothing else of it is looked at
  },
};

function refused(code: 'CONFLICT' | 'NOT_LEADER' | 'TIMED_OUT', reason = ''): WalrusError {
  return new WalrusError(code, 'why', { details: { reason } });
}

/** @returns who was asked, and the outcome. */
async function ask(...refusals: readonly WalrusError[]): Promise<unknown[]> {
  const left = refusals.slice();
  const asked: string[] = [];
  const answer = (address: string): Promise<string> => {
    asked.push(address);
    const refusal = left.shift();
    return refusal === undefined ? Promise.resolve('yes') : Promise.reject(refusal);
  };
  const outcome = await askAnyNode(admin, answer).catch((error: unknown) => error);
  return [asked.join(''), outcome];
}

describe('askAnyNode()', () => {
  test('retries on live nodes through an election, and refreshes a stale epoch', async () => {
    expect(await ask()).toEqual(['a', 'yes']);
    expect(await ask(refused('NOT_LEADER', 'NoLeader'))).toEqual(['ac', 'yes']);
    expect(await ask(refused('NOT_LEADER'), refused('TIMED_OUT'))).toEqual(['aca', 'yes']);
    expect(await ask(refused('CONFLICT', 'StaleEpoch'))).toEqual(['ac', 'yes']);
  });

  test('treats a rejection as final', async () => {
    const refusal = refused('CONFLICT', 'AnotherNodeIsDown');
    expect(await ask(refusal)).toEqual(['a', refusal]);
  });
});
