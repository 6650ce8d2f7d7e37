/**
 * What a cluster's events and conditions tell a reader about routine operations and a lost host.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { pause } from '../../scripts/tools/wait.ts';
import { startCluster } from '../kube/cluster.ts';
import type { LocalCluster } from '../kube/cluster.ts';
import { RELEASES, isKnown } from '../upgrade/released.ts';
import { loadReleasedImage } from './releasedImage.ts';
import { TestedCluster, WHOLE, isReady } from './testedCluster.ts';

const SAMPLE_MS = 300;
const MS_MAX = 300_000;
const RESYNC_MS = 16_000;
const COMMIT = RELEASES[OLDEST_PEER_VERSION];
const ALARMS = ['UpgradeBlocked', 'DrainBlocked'];

interface Event {
  readonly metadata: { readonly uid: string };
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly eventTime: string;
}

interface Story {
  /** `Type Reason: message`, in order. */
  readonly events: readonly string[];
  /** Warnings, and conditions that looked like trouble. */
  readonly alarms: readonly string[];
}

let kube: LocalCluster;
let sea: TestedCluster;
let spare = '';

beforeAll(async () => {
  kube = await startCluster({ name: 'hosts', nodeCount: 4, disksPerNode: 2 });
  sea = await TestedCluster.open('events-e2e', 'sea', kube);
  await sea.helmInstall(['--set', 'operator.watchNamespace=,operator.replicas=1']);
  // A clone without history has no release to begin with.
  const image = isKnown(COMMIT) ? await loadReleasedImage(kube, COMMIT) : await sea.tagImage('old');
  await sea.apply({ image, drainTimeout: '10s', storage: { size: '1Gi', lostDiskHold: '10s' } });
  await sea.whole();
  const used = (await sea.pods()).map(({ spec }) => spec.nodeName);
  spare = kube.nodes.find((host) => !used.includes(host)) ?? '';
}, 2 * MS_MAX);

afterAll(() => kube.stop());

async function listEvents(): Promise<readonly Event[]> {
  const selector = 'fieldSelector=involvedObject.kind=WalrusCluster';
  const list = await kube.poll(`/api/v1/namespaces/${sea.namespace}/events?${selector}`);
  return (list as { items: Event[] }).items.sort((a, b) => a.eventTime.localeCompare(b.eventTime));
}

async function listAlarms(): Promise<readonly string[]> {
  const { conditions = [] } = await sea.status();
  return conditions
    .filter(({ type, status, reason }) =>
      type === 'Ready'
        ? !['AllNodesServe', 'InProgress'].includes(reason)
        : ALARMS.includes(type) && status !== 'False',
    )
    .map(({ type, status, reason, message }) => `${type}=${status} ${reason}: ${message}`);
}

/** Runs an operation under load, and returns what the cluster said about it. */
async function tell(title: string, operate: () => Promise<void>): Promise<Story> {
  const earlier = new Set((await listEvents()).map(({ metadata }) => metadata.uid));
  const alarms = new Set<string>();
  const state = { isOver: false };
  const sample = async (): Promise<void> => {
    while (!state.isOver) {
      for (const alarm of await listAlarms()) alarms.add(alarm);
      await pause(SAMPLE_MS);
    }
  };
  const [report] = await Promise.all([
    sea.underLoad(title, operate, { insideNode: spare }).finally(() => (state.isOver = true)),
    sample(),
  ]);
  const events = (await listEvents())
    .filter(({ metadata }) => !earlier.has(metadata.uid))
    .map(({ type, reason, message }) => `${type} ${reason}: ${message}`);
  process.stderr.write(`${[`${title}:`, ...events, ...alarms].join('\n  ')}\n`);
  expect(report).toMatchObject(WHOLE);
  return { events, alarms: [...events.filter((each) => each.startsWith('Warning')), ...alarms] };
}

function reasonsOf({ events }: Story): readonly string[] {
  return events.map((each) => /^\w+ (\w+)/.exec(each)?.[1] ?? '');
}

async function recorded(reason: string): Promise<void> {
  await sea.until(`the event ${reason}`, MS_MAX, async () =>
    (await listEvents()).some((each) => each.reason === reason),
  );
}

test(
  'an upgrade names each restart and its finalization, without a warning',
  async () => {
    const story = await tell('upgraded', async () => {
      const before = await sea.uids();
      await sea.patch({ image: sea.image });
      await sea.replaced(before);
      await recorded('RollFinished');
      await sea.walrusInPod(['cluster', 'upgrade', '--finalize']);
      if (isKnown(COMMIT)) await recorded('UpgradeFinalized');
    });
    expect(story.alarms).toEqual([]);
    expect(reasonsOf(story).join(' ')).toMatch(
      /^RollStarted( RestartingPod){3} RollFinished( UpgradeFinalized)?$/,
    );
  },
  2 * MS_MAX,
);

test(
  'scaling out and in names the node and its claim, without a warning',
  async () => {
    const story = await tell('scaled', async () => {
      await sea.patch({ replicas: 4 });
      await sea.whole(4);
      await sea.patch({ replicas: 3 });
      await sea.whole(3);
    });
    expect(story.alarms).toEqual([]);
    expect(reasonsOf(story)).toEqual(
      expect.arrayContaining(['ScalingOut', 'NodeJoined', 'ScalingIn']),
    );
    expect(story.events).toContain('Normal ClaimDeleted: Deleted the volume claim data-sea-4');
  },
  2 * MS_MAX,
);

test(
  'a lost host leaves the loss, the disk that was given up, and the recovery',
  async () => {
    const disks = await sea.disks();
    const selector = '--selector=!statefulset.kubernetes.io/pod-name';
    const busy = await sea.kubectl(['get', 'pods', selector, '-o=jsonpath={..spec.nodeName}']);
    const hosts = (await sea.pods()).map(({ spec }) => spec.nodeName ?? '');
    const index = hosts.findLastIndex((host) => !busy.split(' ').includes(host));
    const host = hosts[index] ?? '';
    const story = await tell('lost', async () => {
      await kube.powerOff(host);
      await sea.kubectl(['delete', 'node', host]);
      await recorded('Recovered');
      await sea.whole();
    });
    const steps = ['NodesDown', 'DiskGivenUp', 'ClaimDeleted', 'Recovered'];
    expect(reasonsOf(story).filter((reason) => steps.includes(reason))).toEqual(steps);
    expect(story.events.join('\n')).toContain(`The disk ${disks[index]} of node ${index + 1} is`);
    expect(story.alarms.filter((each) => /UpgradeBlocked|ActionRefused/.test(each))).toEqual([]);
  },
  2 * MS_MAX,
);

test('a pod whose memory is resized in place restarts its node', async () => {
  const resources = { limits: { memory: '768Mi' } };
  const patch = JSON.stringify({ spec: { containers: [{ name: 'node', resources }] } });
  const before = await sea.restarts('sea-1');
  await sea.kubectl(['patch', 'pod', 'sea-1', '--subresource=resize', '-p', patch]);
  await sea.until('the node has restarted', MS_MAX, async () => {
    return (await sea.restarts('sea-1')) > before && isReady(await sea.pod(1));
  });
  await sea.whole();
});

test(
  'the admin token is rotated as the manual says, without a restart',
  async () => {
    const read = ['get', 'secret/sea-access', '-o=go-template={{.data.token | base64decode}}'];
    const count = [
      'node',
      '-p',
      'fs.readFileSync(process.env.WALRUS_ADMIN_TOKEN_FILE, "utf8").match(/.+/g).length',
    ];
    const fresh = '9f2c41d07be3a8565c10e4fd72b9a3c8';
    const pods = await sea.uids();
    for (const tokens of [[await sea.kubectl(read), fresh], [fresh]]) {
      const patch = JSON.stringify({ stringData: { token: tokens.join('\n') } });
      await sea.kubectl(['patch', 'secret/sea-access', '-p', patch]);
      // An annotation makes the kubelet update the pod's files at once.
      await sea.kubectl(['annotate', 'pod', ...pods.keys(), '--overwrite', `n=${tokens.length}`]);
      for (const pod of pods.keys())
        await sea.until(`${pod} has ${tokens.length} tokens`, MS_MAX, async () => {
          const shown = await sea.kubectl(['exec', pod, '-c', 'node', '--', ...count]);
          return Number(shown) === tokens.length;
        });
      await pause(RESYNC_MS);
      expect(await sea.reason('Ready')).toBe('AllNodesServe');
    }
    expect(await sea.uids()).toEqual(pods);
  },
  MS_MAX,
);
