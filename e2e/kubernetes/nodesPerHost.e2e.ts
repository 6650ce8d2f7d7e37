/** Three hosts get a second node each. They are then restarted, and one of them is replaced. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { HISTORY_RECORDS, OLD_HOSTS, Pool, TEST_MS_MAX } from './pool.ts';
import type { Sample } from './pool.ts';
import { WHOLE } from './testedCluster.ts';

const NODES_PER_HOST = 2;
const NODES = OLD_HOSTS.length * NODES_PER_HOST;
const NEW_HOST = 'n4';
const LOAD = { insideNode: NEW_HOST, hosts: NODES };
/** Four restarts in turn, of six loaded nodes on one machine. */
const ROLLOUT_MS_MAX = 400_000;

let pool: Pool;

beforeAll(async () => {
  // With a volume to spare, only the limit keeps a third pod off a host.
  pool = await Pool.start(OLD_HOSTS.length + 1, NODES_PER_HOST + 1);
  await pool.fill();
});

afterAll(async () => {
  await pool.stop();
});

async function rolledOut(): Promise<void> {
  const isOver = async (): Promise<boolean> => (await pool.sea.reason('Ready')) === 'AllNodesServe';
  await pool.sea.until('the rollout is over', ROLLOUT_MS_MAX, isOver);
  await pool.replicated(NODES);
}

/** Tries to evict each pod of these hosts once. @returns how many evictions were allowed. */
async function evictFrom(...hosts: readonly string[]): Promise<number> {
  const { sea } = pool;
  const pods = await sea.pods();
  let count = 0;
  for (const host of hosts) {
    for (const { metadata } of pods.filter(({ spec }) => spec.nodeName === host))
      count += (await sea.asked(() => sea.evict(metadata.name).then(() => 1))) ?? 0;
  }
  return count;
}

async function replaceFirstHost(): Promise<void> {
  const { sea, operator } = pool;
  await pool.replicated(NODES);
  await sea.kubectl(['wait', 'pdb/sea', '--for=jsonpath={.status.disruptionsAllowed}=1']);
  await operator.keepDownDuring(async () => {
    await sea.kubectl(['cordon', 'n1']);
    expect(await evictFrom('n1', 'n2')).toBe(1);
  });
  await sea.kubectl(['drain', 'n1', '--pod-selector=walrus.io/cluster=sea', '--timeout=100s']);
  expect(await evictFrom('n2', 'n3')).toBe(0);
  await pool.delete('n1');
  await sea.says('Ready', /nodesPerHost is 2: add a host/);
  await sea.kubectl(['label', 'node', NEW_HOST, 'pool=a']);
  await pool.replicated(NODES);
}

test(
  'an existing cluster gets two nodes on each host',
  async () => {
    await pool.sea.patch({ replicas: NODES, placement: { nodesPerHost: NODES_PER_HOST } });
    await pool.watching(rolledOut);
    expect(await pool.hosts()).toEqual(['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
  },
  TEST_MS_MAX,
);

test(
  'after its first pod, a rollout goes host by host',
  async () => {
    const { sea } = pool;
    const roll = async (): Promise<void> => {
      await sea.patch({ podTemplate: { annotations: { restarted: 'once' } } });
      await pool.watching(rolledOut);
    };
    expect(await sea.underLoad('rolled', roll, LOAD)).toMatchObject(WHOLE);
    const events = await sea.kubectl(['get', 'events', '--field-selector=reason=RestartingPod']);
    expect(events.match(/Restarting sea-\d, sea-\d on the host/g)).toHaveLength(2);
  },
  TEST_MS_MAX,
);

test(
  'a drain takes one whole host, whose disks are replaced without confirmation',
  async () => {
    let samples: readonly Sample[] = [];
    const replace = async (): Promise<void> => {
      samples = await pool.watching(replaceFirstHost);
    };
    expect(await pool.sea.underLoad('replaced', replace, LOAD)).toMatchObject(WHOLE);
    expect(await pool.readHistory()).toBe(HISTORY_RECORDS);
    expect(await pool.hosts()).toEqual(['n2', 'n2', 'n3', 'n3', 'n4', 'n4']);
    expect(samples.filter(({ state }) => state === 'Lost' || state === 'Offline')).toEqual([]);
  },
  TEST_MS_MAX,
);
