/** Tells from a PersistentVolume whether it goes with its host. Pure. */
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';
import type { VolumeLocality } from './types.ts';

export const HOSTNAME = 'kubernetes.io/hostname';
/** What `matchFields` selects a Node by. */
export const NODE_NAME = 'metadata.name';
/** Only by these is a volume given up unasked. Any other label might name several hosts. */
const CERTAIN_LABELS = [
  HOSTNAME,
  'topology.topolvm.io/node',
  'topology.topolvm.cybozu.com/node',
  'openebs.io/nodename',
];
/** Labels that many hosts share. */
const AREA_LABEL = /(?:zone|region|location|datacenter|rack)(?:-id)?$|\/(?:os|arch)$/i;
const HOST_LABEL = /node|host|instance/i;
/** Some drivers of local disks set no affinity, so its absence proves nothing. */
const NETWORK_DRIVER = /\b(?:ceph|nfs|efs|smb|iscsi|file|filestore|vsphere|trident|cinder)\b/;
const LOCAL_DRIVER = /local|hostpath/;
const NETWORK_SOURCES = [
  'awsElasticBlockStore',
  'azureDisk',
  'azureFile',
  'cephfs',
  'cinder',
  'fc',
  'gcePersistentDisk',
  'iscsi',
  'nfs',
  'rbd',
  'vsphereVolume',
];

interface Requirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

export interface Volume {
  readonly spec: {
    readonly csi?: { readonly driver?: string };
    readonly nodeAffinity?: {
      readonly required?: {
        readonly nodeSelectorTerms?: readonly {
          readonly matchExpressions?: readonly Requirement[];
          readonly matchFields?: readonly Requirement[];
        }[];
      };
    };
  };
}

export type Override = WalrusClusterSpec['storage']['locality'];

/** How a volume names the only host that can use it. */
export interface Pin {
  readonly label: string;
  readonly host: string;
  /** Whether the volume may be given up without confirmation. */
  readonly isCertain: boolean;
}

/** @returns null if there may be other hosts. A zone without hosts, for example, gets new ones. */
export function pinOf(volume: Volume, override: Override): Pin | null {
  if (override === 'Network') return null;
  const others = termsOf(volume)
    .flat()
    .map(({ key }) => key)
    .filter((key) => !AREA_LABEL.test(key));
  const guesses = isOfNetwork(volume)
    ? []
    : [...others.filter((key) => HOST_LABEL.test(key)), ...others];
  for (const label of [...CERTAIN_LABELS, ...guesses]) {
    const host = onlyValueOf(volume, label);
    // A driver marks the hosts that can reach its storage with `true`.
    if (host === null || host === 'true') continue;
    return { label, host, isCertain: override === 'Local' || CERTAIN_LABELS.includes(label) };
  }
  return null;
}

/** @param volume - null if it cannot be read. */
export function localityOf(volume: Volume | null, override: Override): VolumeLocality {
  if (volume === null) return { verdict: override ?? 'Unknown', isCertain: false };
  const pin = pinOf(volume, override);
  if (pin !== null) return { verdict: 'Local', isCertain: pin.isCertain };
  return { verdict: override ?? unpinnedVerdict(volume), isCertain: false };
}

function unpinnedVerdict(volume: Volume): VolumeLocality['verdict'] {
  const { spec } = volume;
  if (isOfNetwork(volume)) return 'Network';
  if ('local' in spec || 'hostPath' in spec || LOCAL_DRIVER.test(spec.csi?.driver ?? ''))
    return 'Local';
  const keys = termsOf(volume)
    .flat()
    .map(({ key }) => key);
  const isZonal = keys.length > 0 && keys.every((key) => AREA_LABEL.test(key));
  return isZonal && spec.csi !== undefined ? 'Network' : 'Unknown';
}

function isOfNetwork({ spec }: Volume): boolean {
  return (
    NETWORK_DRIVER.test(spec.csi?.driver ?? '') || NETWORK_SOURCES.some((each) => each in spec)
  );
}

/** A host must meet all requirements of one term. */
function termsOf({ spec }: Volume): readonly (readonly Requirement[])[] {
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return terms.map(({ matchExpressions = [], matchFields = [] }) => [
    ...matchFields,
    ...matchExpressions,
  ]);
}

function onlyValueOf(volume: Volume, label: string): string | null {
  const values = termsOf(volume).map((term) => {
    const named = term.find(({ key, operator }) => key === label && operator === 'In');
    return named?.values?.length === 1 ? named.values[0] : undefined;
  });
  const [value, ...others] = new Set(values);
  return others.length === 0 ? (value ?? null) : null;
}
