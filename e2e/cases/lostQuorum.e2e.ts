import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { TestedCluster } from './testedCluster.ts';

const MS_MAX = 120_000;
const RECORDS = 'one\ntwo\nthree\n';

describe('a WalrusCluster that loses two of three volumes', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('lost-quorum-e2e', 'sea');
    await sea.helmInstall();
    await sea.apply({ drainTimeout: '5s' });
    await sea.whole();
  });

  afterAll(() => sea.remove());

  test('waits for the annotation that its status names, and is then restored', async () => {
    await sea.walrus(['topic', 'create', 'orders']);
    await sea.walrus(['produce', 'orders'], RECORDS);
    const [, , survivor] = await sea.disks();
    await sea.kubectl(['delete', 'pvc', 'data-sea-1', 'data-sea-2', '--wait=false']);
    await sea.kubectl(['delete', 'pod', 'sea-1', 'sea-2', 'sea-3']);
    const advice = await sea.says('Ready', /recover from sea-3/);
    const preview = ['walrus', 'cluster', 'recover', '--data-dir', '/var/lib/walrus'];
    const plan = await sea.kubectl(['exec', 'sea-3', '-c', 'node', '--', ...preview]);
    expect(plan).toMatch(/^orders +0 +3 /m);
    expect(await sea.restarts('sea-3')).toBe(0);

    const [command = ''] = /annotate wc sea --overwrite \S+/.exec(advice) ?? [];
    await sea.kubectl(command.split(' '));
    await sea.whole();
    expect((await sea.disks())[2]).toBe(survivor);
    await sea.walrus(['produce', 'orders'], 'four\n');
    expect(await sea.walrus(['consume', 'orders'])).toBe(`${RECORDS}four\n`);
    await sea.until('the records have three replicas', MS_MAX, async () =>
      / 0\.\.3 .*\d,\d,\d/.test(await sea.walrus(['segment', 'list'])),
    );
    const annotation = 'jsonpath={.metadata.annotations.walrus\\.io/recover-from}';
    expect(await sea.kubectl(['get', 'wc', 'sea', '-o', annotation])).toBe('');
  });
});
