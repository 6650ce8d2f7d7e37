/** A platform replaces every host, as EKS and GKE do. It knows only the disruption budget. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { HISTORY_RECORDS, HOLD_MS, OLD_HOSTS, Pool, TEST_MS_MAX, rebuildingMs } from './pool.ts';
import type { Sample } from './pool.ts';
import { WHOLE } from './testedCluster.ts';

const NEW_HOSTS = ['n4', 'n5', 'n6'];
/** More than a follower ever trails the load by. */
const REFILL_BYTES_MIN = 10_000_000;

let pool: Pool;

beforeAll(async () => {
  pool = await Pool.start(OLD_HOSTS.length + NEW_HOSTS.length);
  await pool.fill();
  await pool.slowLinks();
});

afterAll(async () => {
  await pool.stop();
});

async function replaceHosts(): Promise<void> {
  for (const [index, host] of OLD_HOSTS.entries()) {
    await pool.sea.kubectl(['label', 'node', NEW_HOSTS[index] ?? '', 'pool=a']);
    await pool.drain(host);
    await pool.delete(host);
  }
  await pool.replicated();
}

/** The new pod is ready, so only the budget that the operator left behind holds the next drain. */
async function dieDuringRefill(): Promise<void> {
  await pool.reports('a refill', ({ rebuildingBytes }) => rebuildingBytes > REFILL_BYTES_MIN);
  await pool.operator.keepDownDuring(async () => {
    await pool.reports('the end of the refill', ({ state }) => state === 'Complete');
    expect(await pool.hosts()).toEqual(['n2', 'n3', 'n4']);
  });
}

test(
  'no record is lost, although the operator is dead for a whole refill',
  async () => {
    let samples: readonly Sample[] = [];
    const upgrade = async (): Promise<void> => {
      [samples] = await Promise.all([pool.watching(replaceHosts), dieDuringRefill()]);
    };
    expect(await pool.sea.underLoad('upgraded', upgrade, { insideNode: 'n6' })).toMatchObject(
      WHOLE,
    );
    expect(await pool.readHistory()).toBe(HISTORY_RECORDS);
    expect(await pool.hosts()).toEqual(NEW_HOSTS);
    expect(samples.filter(({ state }) => state === 'Lost' || state === 'Offline')).toEqual([]);
    expect(rebuildingMs(samples) / OLD_HOSTS.length).toBeGreaterThan(2 * HOLD_MS);
  },
  TEST_MS_MAX,
);
