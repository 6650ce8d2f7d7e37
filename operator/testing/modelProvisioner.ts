/** The PersistentVolume controller, and a provisioner of local disks that erases released ones. */
import type { Stored } from '../kube/listWatch.ts';
import { NAMESPACE } from './world.ts';
import type { World } from './world.ts';

interface VolumeSpec {
  readonly persistentVolumeReclaimPolicy: string;
  readonly claimRef?: { readonly name: string; readonly uid?: string };
}

export class ModelProvisioner {
  /** What a node exits with on a volume, until that is erased. */
  readonly failures = new Map<string, string>();
  readonly erased = new Set<string>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  tick(): void {
    for (const volume of this.#world.server.all('PersistentVolume')) this.#keep(volume);
  }

  #keep(volume: Stored): void {
    const { server, kubernetes } = this.#world;
    const { name } = volume.metadata;
    const spec = volume['spec'] as VolumeSpec;
    const put = (phase: string, changes: object = {}): void => {
      const metadata = { namespace: '', name };
      server.put({
        kind: 'PersistentVolume',
        metadata,
        spec: { ...spec, ...changes },
        status: { phase },
      });
    };
    const claim = server.all('PersistentVolumeClaim').find((each) => volumeNameOf(each) === name);
    const uid = claim?.metadata.uid;
    if (claim !== undefined && (spec.claimRef?.uid ?? uid) === uid) {
      const { namespace, name: claimName } = claim.metadata;
      put('Bound', { claimRef: { namespace, name: claimName, uid } });
      if (claim['status'] === undefined) kubernetes.volumes.bind(claim.metadata, name);
    } else if (spec.claimRef === undefined || spec.persistentVolumeReclaimPolicy === 'Delete') {
      if (spec.claimRef !== undefined) this.erased.add(name);
      server.remove('PersistentVolume', '', name);
      kubernetes.spareHosts.add(kubernetes.hostOfVolume(name));
    } else if (spec.claimRef.uid === undefined) {
      kubernetes.volumes.bind({ namespace: NAMESPACE, name: spec.claimRef.name }, name);
    } else put('Released');
  }
}

/** Returns the volume to which a claim is bound. */
export function volumeNameOf(claim: Stored | null): string | undefined {
  return (claim?.['spec'] as { volumeName?: string } | undefined)?.volumeName;
}
