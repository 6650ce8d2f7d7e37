/**
 * The volumes of the Kubernetes in memory: they have the size that their claims ask for when they
 * are made, and grow as a driver makes them, in steps of one tick.
 */
import { compareAmounts } from '../desired/quantity.ts';
import type { FakeApiServer } from '../kube/testing/fakeApiServer.ts';
import type { Stored } from '../kube/listWatch.ts';

/** Of claims that name no other. */
const DEFAULT_CLASS = 'disk';

interface Named {
  readonly namespace: string;
  readonly name: string;
}

interface Claim {
  readonly spec: {
    readonly volumeName?: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
  readonly status: {
    readonly capacity?: { readonly storage: string };
    readonly conditions?: readonly { readonly type: string }[];
  };
}

export class ModelVolumes {
  readonly #server: FakeApiServer;
  /** The driver grows a file system only when a pod starts with it. */
  isRemountNeeded = false;
  /** The driver rejects volumes in use, and this is where the resizer reports it. */
  offlineOnly: 'condition' | 'event' | null = null;
  /** How many grew at once, at most. */
  atOnceMax = 0;
  /** Pods that use the volumes, by claim, when their file systems began to wait. */
  readonly #waiting = new Map<string, string>();

  constructor(server: FakeApiServer) {
    this.#server = server;
    this.addClass(DEFAULT_CLASS, true);
  }

  addClass(name: string, allowVolumeExpansion: boolean): void {
    this.#server.put({
      kind: 'StorageClass',
      metadata: { namespace: '', name },
      allowVolumeExpansion,
    });
  }

  bind({ namespace, name }: Named, volumeName: string): void {
    const claim = this.#server.find('PersistentVolumeClaim', namespace, name);
    const { spec } = claim as unknown as Claim;
    const status = { phase: 'Bound', capacity: spec.resources.requests };
    this.#put(namespace, name, {
      spec: { storageClassName: DEFAULT_CLASS, ...spec, volumeName },
      status,
    });
  }

  /** `name=size`, in order. */
  sizes(): readonly string[] {
    return this.#server
      .all('PersistentVolumeClaim')
      .map((claim) => `${claim.metadata.name}=${asClaim(claim).status.capacity?.storage}`)
      .sort();
  }

  tick(): void {
    const growing = this.#server.all('PersistentVolumeClaim').filter(isGrowing);
    this.atOnceMax = Math.max(this.atOnceMax, growing.length);
    for (const claim of growing) this.#grow(claim);
  }

  #grow(claim: Stored): void {
    const { namespace, name } = claim.metadata;
    const { spec, status } = asClaim(claim);
    const [condition] = status.conditions ?? [];
    const pod = this.#server.find('Pod', namespace, name.slice(name.indexOf('-') + 1));
    if (condition === undefined) this.#report(claim, 'Resizing');
    else if (this.offlineOnly !== null) this.#reject(claim);
    else if (condition.type === 'Resizing') {
      this.#waiting.set(name, pod?.metadata.uid ?? '');
      this.#report(claim, 'FileSystemResizePending');
    } else if (!this.isRemountNeeded || this.#waiting.get(name) !== pod?.metadata.uid) {
      const done = { phase: 'Bound', capacity: spec.resources.requests };
      this.#put(namespace, name, { status: done });
    }
  }

  #reject(claim: Stored): void {
    const { namespace, name } = claim.metadata;
    if (this.offlineOnly === 'condition') {
      const message = 'rpc error: code = FailedPrecondition desc = the volume is attached';
      const conditions = [{ type: 'ControllerResizeError', status: 'True', message }];
      this.#put(namespace, name, { status: { ...asClaim(claim).status, conditions } });
      return;
    }
    this.#server.put({
      kind: 'Event',
      metadata: { namespace, name },
      involvedObject: { kind: 'PersistentVolumeClaim', name },
      type: 'Warning',
      reason: 'VolumeResizeFailed',
      message: 'CSI driver disk.example.com only supports offline expansion',
    });
  }

  #report(claim: Stored, type: string): void {
    const { namespace, name } = claim.metadata;
    const lastTransitionTime = new Date(this.#server.nowMs).toISOString();
    const conditions = [{ type, status: 'True', lastTransitionTime }];
    this.#put(namespace, name, { status: { ...asClaim(claim).status, conditions } });
  }

  #put(namespace: string, name: string, content: object): void {
    this.#server.put({ kind: 'PersistentVolumeClaim', metadata: { namespace, name }, ...content });
  }
}

function asClaim(object: Stored): Claim {
  return { status: {}, ...object } as unknown as Claim;
}

function isGrowing(claim: Stored): boolean {
  const { spec, status } = asClaim(claim);
  const { capacity } = status;
  return (compareAmounts(capacity?.storage, spec.resources.requests.storage) ?? 0) < 0;
}
