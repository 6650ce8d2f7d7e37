/** A cluster moves to another pool and StorageClass. Its owner only follows the status. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { storageClass, volumeName } from '../kube/manifests.ts';
import { HISTORY_RECORDS, OLD_HOSTS, Pool, TEST_MS_MAX, rebuildingMs } from './pool.ts';
import type { Sample } from './pool.ts';
import { WHOLE } from './testedCluster.ts';

const SPARE_HOST = 'n4';
const NEW_HOSTS = ['n5', 'n6', 'n7'];
/** A follower may trail new writes for a moment. Copying one node takes longer than this. */
const TRAILING_MS_MAX = 15_000;
const MOVE = 'pool-b';

let pool: Pool;

beforeAll(async () => {
  pool = await Pool.start(OLD_HOSTS.length + NEW_HOSTS.length + 1);
  await pool.fill();
  await pool.slowLinks('20mbit');
});

afterAll(async () => {
  await pool.stop();
});

async function addHost(host: string): Promise<void> {
  const patch = JSON.stringify({ spec: { storageClassName: 'fast' } });
  await pool.sea.kubectl(['patch', 'pv', volumeName(host, 0), '-p', patch]);
  await pool.sea.kubectl(['label', 'node', host, 'pool=b']);
}

test('a changed nodeSelector restarts no pod, and the status names the annotation', async () => {
  const { sea } = pool;
  const before = await sea.uids();
  await sea.kube.apply([storageClass('fast')]);
  await sea.patch({
    placement: { nodeSelector: { pool: 'b' } },
    storage: { storageClassName: 'fast' },
  });
  await sea.says('UpgradeBlocked', /does not match spec.placement.nodeSelector.*walrus.io\/move=/);
  expect(await sea.uids()).toEqual(before);
});

test('without a host for the spare, the status says what to do', async () => {
  const { sea } = pool;
  await sea.kubectl(['annotate', 'wc', sea.name, `walrus.io/move=${MOVE}`]);
  const advice = await sea.says('Progressing', /Add a host to the new pool/);
  expect(advice).toContain('walrus.io/move-');
});

test(
  'every record keeps three replicas, and outlives the old pool',
  async () => {
    const { sea } = pool;
    const spec = await sea.spec();
    const minutes = new Set<number>();
    let samples: readonly Sample[] = [];
    const moveAll = async (): Promise<void> => {
      await addHost(SPARE_HOST);
      await sea.kubectl(['wait', 'pod', '-l', 'walrus.io/spare', '--for=condition=PodScheduled']);
      for (const host of NEW_HOSTS) await addHost(host);
      await sea.until('the move is complete', TEST_MS_MAX, async () => {
        const { move, completedMove } = await sea.status();
        if (move?.remainingMinutes !== undefined) minutes.add(move.remainingMinutes);
        return completedMove === MOVE;
      });
      await sea.kubectl(['wait', 'wc', sea.name, `--for=jsonpath={.status.completedMove}=${MOVE}`]);
      for (const host of OLD_HOSTS) await pool.delete(host);
    };
    const report = await sea.underLoad(
      'moved',
      async () => {
        samples = await pool.watching(moveAll);
      },
      { insideNode: SPARE_HOST, hosts: 4 },
    );
    process.stderr.write(`${samples.length} samples; minutes left: ${[...minutes].join(', ')}\n`);
    expect(report).toMatchObject(WHOLE);
    expect(await pool.readHistory()).toBe(HISTORY_RECORDS);
    expect(await pool.hosts()).toEqual(NEW_HOSTS);
    expect(samples.length).toBeGreaterThan(20);
    expect(samples.filter(({ absentCount }) => absentCount > 0)).toEqual([]);
    expect(samples.filter((each) => each.underReplicated > each.rebuilding)).toEqual([]);
    expect(rebuildingMs(samples)).toBeLessThan(TRAILING_MS_MAX);
    expect(minutes.size).toBeGreaterThan(0);
    const classes = await sea.kubectl([
      'get',
      'pvc',
      '-o=jsonpath={.items[*].spec.storageClassName}',
    ]);
    expect(classes).toBe('fast fast fast');
    expect(await sea.spec()).toEqual(spec);
    await sea.ready();
  },
  TEST_MS_MAX,
);
