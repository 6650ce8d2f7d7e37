/**
 * A provisioner of disks that can grow. It does to the objects what a CSI driver with its sidecars
 * does: it makes a volume for a claim, gives it more room, and tells the kubelet, which mounts it
 * and ends the growth. The disks are loop devices, so each stays on its host.
 *
 * @see https://github.com/kubernetes-csi/external-resizer, pkg/controller
 */
import { setTimeout as delay } from 'node:timers/promises';
import { GIB, MIB } from '../../base/units.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { apiGet } from './api.ts';
import type { LocalCluster } from './cluster.ts';
import { CommandError } from '../../scripts/tools/commands.ts';
import { ROOM_BYTES_MAX, makeDevice, removeDevice, setRoom } from './loopDevices.ts';
import { volumeOn } from './manifests.ts';
import type { KubeObject } from './manifests.ts';

export const GROWING = 'growing';
const DRIVER = 'disks.walrus.local';
const END_MS_MAX = 60_000;
const LOOK_EVERY_MS = 500;
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

const STORAGE_CLASS: KubeObject = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: GROWING },
  provisioner: DRIVER,
  volumeBindingMode: 'WaitForFirstConsumer',
  reclaimPolicy: 'Delete',
  allowVolumeExpansion: true,
};

interface Storage {
  readonly storage?: string;
}

interface Claim {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: {
    readonly storageClassName?: string;
    readonly volumeName?: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
  readonly status: {
    readonly capacity?: Storage;
    readonly allocatedResources?: Storage;
    readonly allocatedResourceStatuses?: Storage;
  };
}

interface Volume {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly storageClassName?: string;
    readonly capacity: { readonly storage: string };
    readonly persistentVolumeReclaimPolicy: string;
    readonly local?: { readonly path: string };
  };
  readonly status: { readonly phase?: string };
}

export class GrowingDisks {
  readonly #cluster: LocalCluster;
  readonly #stop = new AbortController();
  #ended: Promise<void> = Promise.resolve();

  private constructor(cluster: LocalCluster) {
    this.#cluster = cluster;
  }

  /** Offers the StorageClass, and serves its claims until `stop`. */
  static async start(cluster: LocalCluster): Promise<GrowingDisks> {
    await cluster.apply([STORAGE_CLASS]);
    const disks = new GrowingDisks(cluster);
    disks.#ended = disks.#serve();
    return disks;
  }

  /** Removes the disks whose claims are gone, and the StorageClass. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#ended;
    await waitFor('the disks are removed', END_MS_MAX, async () => {
      await this.#look();
      return (await this.#list('persistentvolumes')).length === 0;
    });
    await this.#cluster.kubectl(['delete', 'storageclass', GROWING]);
  }

  async #serve(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      try {
        await this.#look();
      } catch (error) {
        if (!(error instanceof CommandError)) throw error; // else an object has changed meanwhile
      }
      await delay(LOOK_EVERY_MS);
    }
  }

  async #look(): Promise<void> {
    const claims = await this.#list<Claim>('persistentvolumeclaims');
    const volumes = await this.#list<Volume>('persistentvolumes');
    for (const claim of claims) {
      const volume = volumes.find(({ metadata }) => metadata.name === volumeOf(claim));
      if (volume === undefined) await this.#make(claim);
      else if (claim.spec.volumeName !== undefined) await this.#resize(claim, volume);
    }
    for (const volume of volumes) {
      const isErasable = volume.spec.persistentVolumeReclaimPolicy === 'Delete';
      if (volume.status.phase === 'Released' && isErasable) await this.#remove(volume);
    }
  }

  async #list<T extends Claim | Volume>(kind: string): Promise<readonly T[]> {
    const answer = await apiGet(this.#cluster.spec, `/api/v1/${kind}`).catch(() => undefined);
    const { items } = JSON.parse(answer ?? '{"items":[]}') as { items: readonly T[] };
    return items.filter(({ spec }) => spec.storageClassName === GROWING);
  }

  /** Once the scheduler has chosen a host. */
  async #make(claim: Claim): Promise<void> {
    const node = claim.metadata.annotations?.[SELECTED_NODE];
    if (node === undefined) return;
    const name = volumeOf(claim);
    const { storage } = claim.spec.resources.requests;
    const file = `${this.#cluster.diskDir(node, 0)}-${name}`;
    const device = await makeDevice(file, bytesOf(storage));
    const { namespace, uid } = claim.metadata;
    const claimed = { kind: 'PersistentVolumeClaim', namespace, name: claim.metadata.name, uid };
    const volume = volumeOn(node, name, {
      capacity: { storage },
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: GROWING,
      local: { path: device },
      claimRef: { apiVersion: 'v1', ...claimed },
    });
    // Else Kubernetes looks for who could delete it.
    const annotations = { 'pv.kubernetes.io/provisioned-by': DRIVER };
    await this.#cluster.apply([{ ...volume, metadata: { name, annotations } }]);
  }

  async #resize(claim: Claim, volume: Volume): Promise<void> {
    const wanted = claim.spec.resources.requests.storage;
    const { allocatedResourceStatuses, allocatedResources, capacity } = claim.status;
    const stage = allocatedResourceStatuses?.storage ?? '';
    if (stage.startsWith('NodeResize')) return; // the kubelet's turn
    const has = bytesOf(volume.spec.capacity.storage);
    if (bytesOf(wanted) > ROOM_BYTES_MAX) {
      if (stage === 'ControllerResizeInfeasible' && allocatedResources?.storage === wanted) return;
      const message = `failed to expand pvc with rpc error: code = OutOfRange desc = ${wanted} is more than this driver has`;
      await this.#tell(claim, wanted, [
        'ControllerResizeInfeasible',
        'ControllerResizeError',
        message,
      ]);
    } else if (bytesOf(wanted) > has) {
      await this.#tell(claim, wanted, ['ControllerResizeInProgress', 'Resizing', '']);
      await this.#enlarge(volume, wanted);
    } else if (has > bytesOf(capacity?.storage ?? wanted)) {
      const message =
        'Waiting for user to (re-)start a pod to finish file system resize of volume on node.';
      await this.#tell(claim, wanted, ['NodeResizePending', 'FileSystemResizePending', message]);
    }
  }

  async #enlarge({ metadata, spec }: Volume, storage: string): Promise<void> {
    await setRoom(spec.local?.path ?? '', bytesOf(storage));
    const patch = JSON.stringify({ spec: { capacity: { storage } } });
    await this.#cluster.kubectl(['patch', 'pv', metadata.name, '--type=merge', '-p', patch]);
  }

  async #tell(
    { metadata }: Claim,
    storage: string,
    [stage, type, message]: readonly [stage: string, condition: string, message: string],
  ): Promise<void> {
    const condition = { type, status: 'True', lastTransitionTime: new Date(), message };
    const status = {
      allocatedResources: { storage },
      allocatedResourceStatuses: { storage: stage },
      conditions: [condition],
    };
    const what = ['pvc', metadata.name, '-n', metadata.namespace, '--subresource=status'];
    const patch = ['--type=merge', '-p', JSON.stringify({ status })];
    await this.#cluster.kubectl(['patch', ...what, ...patch]);
  }

  async #remove({ metadata, spec }: Volume): Promise<void> {
    await removeDevice(spec.local?.path ?? '');
    await this.#cluster.kubectl(['delete', 'pv', metadata.name]);
  }
}

function volumeOf({ metadata }: Claim): string {
  return `pvc-${metadata.uid}`;
}

function bytesOf(size: string): number {
  const { count, unit } = /^(?<count>\d+)(?<unit>[MG])i$/.exec(size)?.groups ?? {};
  if (count === undefined) throw new Error(`a disk has a size like 1Gi or 512Mi, not ${size}`);
  return Number(count) * (unit === 'G' ? GIB : MIB);
}
