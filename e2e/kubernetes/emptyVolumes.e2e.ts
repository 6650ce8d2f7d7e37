/** Nodes come back on empty volumes, and heal without anybody's help. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { HISTORY_RECORDS, OLD_HOSTS, Pool, TEST_MS_MAX } from './pool.ts';
import { WHOLE } from './testedCluster.ts';

const NEW_HOST = 'n4';

let pool: Pool;

beforeAll(async () => {
  pool = await Pool.start(OLD_HOSTS.length + 1);
  await pool.fill();
  await pool.slowLinks();
});

afterAll(async () => {
  await pool.stop();
});

/** Disturbs the cluster under load, and checks all records. @returns How many disks are new. */
async function healed(title: string, disturb: () => Promise<void>): Promise<number> {
  const { sea } = pool;
  const before = await sea.disks();
  const heal = async (): Promise<void> => {
    await pool.watching(async () => {
      await disturb();
      await pool.replicated();
    });
  };
  expect(await sea.underLoad(title, heal, { insideNode: NEW_HOST })).toMatchObject(WHOLE);
  expect(await pool.readHistory()).toBe(HISTORY_RECORDS);
  return (await sea.disks()).filter((disk) => !before.includes(disk)).length;
}

test(
  'every host is reimaged in place, as on AKS',
  async () => {
    const count = await healed('reimaged', async () => {
      for (const host of OLD_HOSTS) {
        await pool.drain(host);
        await pool.reimage(host);
      }
    });
    expect(count).toBe(OLD_HOSTS.length);
    expect(await pool.hosts()).toEqual(OLD_HOSTS);
  },
  TEST_MS_MAX,
);

test(
  "a claim is deleted, as by the local provisioner's cleanup",
  async () => {
    const { sea } = pool;
    const count = await healed('unclaimed', async () => {
      await sea.kubectl(['label', 'node', NEW_HOST, 'pool=a']);
      await pool.drain((await sea.pod(2)).spec.nodeName ?? '');
      await sea.kubectl(['delete', 'pvc', 'data-sea-2']);
    });
    expect(count).toBe(1);
    expect((await sea.pod(2)).spec.nodeName).toBe(NEW_HOST);
  },
  TEST_MS_MAX,
);
