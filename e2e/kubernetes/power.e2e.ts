import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { pause } from '../../scripts/tools/wait.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

/** How long a host is off: long enough for writers to continue without it. */
const OFF_MS = 15_000;
/** As docs/kubernetes.md says. */
const OPERATOR_MS_MAX = 120_000;
const MS_MAX = 300_000;
/** A machine that is busy with other work may miss it. */
const PAUSE_MS_MAX = 3000;

/** Hosts that lose power say nothing to their peers and clients: no connection is closed. */
describe('a WalrusCluster under load, while the host of the metadata leader loses power', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('power-e2e', 'sea');
    await sea.kube.setPodPriority(true);
    await sea.helmInstall();
    await sea.apply({ drainTimeout: '10s' });
    await sea.whole();
  });

  afterEach(async () => {
    await sea.kube.healDns();
  });

  afterAll(async () => {
    await sea.kube.setPodPriority(false);
    await sea.remove();
  });

  async function comesBack(cut: string): Promise<void> {
    await sea.kube.powerOn(cut);
    await sea.nodeBecomes(cut, 'True');
    await sea.whole();
  }

  test.each(['alone', 'with a DNS server'])(
    '%s',
    async (what) => {
      const isDnsLost = what !== 'alone';
      const { cut, other } = await sea.nodesOf(await sea.leader());
      const report = await sea.underLoad(
        isDnsLost ? 'without-dns' : 'power-cut',
        async () => {
          if (isDnsLost) await sea.kube.silenceDns();
          await sea.kube.powerOff(cut);
          await pause(OFF_MS);
          await sea.kube.healDns();
          await comesBack(cut);
        },
        { insideNode: other },
      );
      expect(report).toMatchObject(WHOLE);
      expect(report.outside.longestPauseMs).toBeLessThan(PAUSE_MS_MAX);
      expect(report.inside.longestPauseMs).toBeLessThan(PAUSE_MS_MAX);
    },
    MS_MAX,
  );

  /** They share a host when the others had no room for them. */
  test(
    'with both operators, which come back on another host',
    async () => {
      const { cut, other } = await sea.nodesOf(await sea.leader());
      const others = sea.kube.nodes.filter((node) => node !== cut);
      await sea.kubectl(['cordon', ...others]);
      await sea.kubectl(['rollout', 'restart', 'deployment/walrus-operator']);
      await sea.kubectl(['rollout', 'status', 'deployment/walrus-operator', '--timeout=2m']);
      await sea.kubectl(['uncordon', ...others]);
      const report = await sea.underLoad(
        'without-operators',
        async () => {
          await sea.kube.powerOff(cut);
          await sea.patch({ networkPolicy: true });
          const startMs = performance.now();
          await sea.until('an operator acts again', OPERATOR_MS_MAX, async () => {
            const made = await sea.kubectl(['get', 'networkpolicy', '--output=name']);
            return made !== '';
          });
          const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
          process.stderr.write(`an operator acts again after ${seconds} s\n`);
          await comesBack(cut);
        },
        { insideNode: other },
      );
      expect(report).toMatchObject(WHOLE);
    },
    MS_MAX,
  );
});
