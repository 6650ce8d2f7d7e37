import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import path from 'node:path';
import { MIB } from '../../base/units.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { run } from '../../scripts/tools/commands.ts';
import { GROWING, GrowingDisks } from '../kube/growingDisks.ts';
import { ROOT } from '../kube/root.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

const MS_MAX = 300_000;
/** More than four nodes hold in the beginning. */
const TOO_MUCH_BYTES = 320 * MIB;
const LINE_BYTES = 64 * 1024;

describe('a WalrusCluster under load, whose volumes can grow', () => {
  let sea: TestedCluster;
  let disks: GrowingDisks;

  beforeAll(async () => {
    sea = await TestedCluster.open('growing-e2e', 'sea');
    disks = await GrowingDisks.start(sea.kube);
    await sea.helmInstall();
    await sea.apply({
      replicas: 4,
      drainTimeout: '10s',
      placement: { allowSharedHosts: true },
      storage: { size: '256Mi', storageClassName: GROWING },
    });
    await sea.ready();
  });

  afterAll(async () => {
    await sea.remove();
    await disks.stop();
  });

  /** `walrus` on this machine, with the address of a pod. */
  async function walrus(args: readonly string[], input = ''): Promise<string> {
    const { podIP = '' } = (await sea.pod(1)).status;
    const program = path.join(ROOT, 'cli', 'main.ts');
    const options = { input, timeoutMs: MS_MAX };
    return run(process.execPath, [program, ...args, '--addr', `${podIP}:9091`], options);
  }

  /** Writes until the cluster takes no more. */
  async function fill(): Promise<void> {
    await walrus(['topic', 'create', 'bulk', '--segment-bytes', '16MiB']);
    const line = `${'x'.repeat(LINE_BYTES - 1)}\n`;
    const produce = ['produce', 'bulk', '--delivery-timeout-ms=20000'];
    const filling = walrus(produce, line.repeat(TOO_MUCH_BYTES / LINE_BYTES));
    await expect(filling).rejects.toThrow(/The disk of node \d is full/);
  }

  test(
    'full volumes block a scale-in; after expansion, writes resume and the node leaves',
    async () => {
      const report = await sea.underLoad('full', async () => {
        await fill();
        await sea.becomes('Available', 'DisksFull');
        await sea.kubectl(['scale', 'wc/sea', '--replicas=3']);
        await sea.becomes('ConfigurationValid', 'ScaleInRefused');
        expect(await sea.kubectl(['describe', 'wc', 'sea'])).toMatch(/other nodes lack free space/);
        await sea.patch({ storage: { size: '1Gi' } });
        await waitFor('three nodes are left', MS_MAX, async () => (await sea.uids()).size === 3);
        await sea.ready();
      });
      expect(report).toMatchObject(WHOLE);
    },
    2 * MS_MAX,
  );

  test('a size that the driver refuses can be corrected', async () => {
    await sea.patch({ storage: { size: '20Gi' } });
    await sea.until("the driver's answer is in the status", MS_MAX, async () => {
      return (await sea.kubectl(['describe', 'wc', 'sea'])).includes('20Gi is more than');
    });
    await sea.patch({ storage: { size: '1200Mi' } });
    await sea.ready();
    const sizes = ['get', 'pvc', '-o', 'jsonpath={.items[*].status.capacity.storage}'];
    expect(new Set((await sea.kubectl(sizes)).split(' '))).toEqual(new Set(['1200Mi']));
  });
});
