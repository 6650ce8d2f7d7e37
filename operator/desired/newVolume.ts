/**
 * The volume that a StatefulSet gives to each new node. Kubernetes never changes this part of a
 * StatefulSet, so the plan leaves it as it is until the StatefulSet is replaced.
 */
import { MOVE_ANNOTATION, requestedMove } from '../api/move.ts';
import { GROUP, type WalrusCluster } from '../api/walrusCluster.ts';
import { compareAmounts } from './quantity.ts';
import type { KubernetesObject } from './types.ts';

/** `spec.storage.claimTemplate` as JSON, which tells it from what others have added. */
const TEMPLATE_ANNOTATION = `${GROUP}/claim-template`;

type Metadata = NonNullable<WalrusCluster['spec']['storage']['claimTemplate']>;

export interface NewVolume {
  readonly size: string;
  /** undefined: the default class of Kubernetes. */
  readonly storageClassName?: string | undefined;
  /** The move that its claim is marked with. */
  readonly move?: string | undefined;
  /** As in TEMPLATE_ANNOTATION. */
  readonly template?: string | undefined;
  /** All annotations of an existing StatefulSet's volume, whichever operator has written them. */
  readonly annotations?: Metadata['annotations'];
}

interface ClaimTemplate {
  readonly metadata: Metadata;
  readonly spec: {
    readonly accessModes: readonly string[];
    readonly storageClassName?: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
}

function templatesOf(set: Readonly<Record<string, unknown>>): readonly ClaimTemplate[] {
  const { volumeClaimTemplates } = (set['spec'] ?? {}) as {
    volumeClaimTemplates?: readonly ClaimTemplate[];
  };
  return volumeClaimTemplates ?? [];
}

/** Returns the volume that new nodes should get. */
export function wantedVolume(cluster: WalrusCluster): NewVolume {
  const { size, storageClassName, claimTemplate } = cluster.spec.storage;
  const template = claimTemplate && JSON.stringify(claimTemplate);
  return { size, storageClassName, move: requestedMove(cluster), template };
}

/** @returns null for a StatefulSet without volumes, which the operator has not made. */
export function newVolumeOf(set: Readonly<Record<string, unknown>>): NewVolume | null {
  const [template] = templatesOf(set);
  if (template === undefined) return null;
  const { storageClassName, resources } = template.spec;
  const { annotations = {} } = template.metadata;
  return {
    size: resources.requests.storage,
    storageClassName,
    move: annotations[MOVE_ANNOTATION],
    template: annotations[TEMPLATE_ANNOTATION],
    annotations,
  };
}

export function withNewVolume(
  set: KubernetesObject,
  { size, storageClassName, move, template: json, annotations: present }: NewVolume,
): KubernetesObject {
  const volumeClaimTemplates = templatesOf(set).map((template) => {
    const resources = { requests: { storage: size } };
    const { accessModes } = template.spec;
    const ofClass = storageClassName === undefined ? {} : { storageClassName };
    const ofMove = move === undefined ? {} : { [MOVE_ANNOTATION]: move };
    const annotations = { ...present, ...template.metadata.annotations, ...ofMove };
    const metadata = withTemplate({ ...template.metadata, annotations }, json);
    return { ...template, metadata, spec: { accessModes, ...ofClass, resources } };
  });
  return { ...set, spec: { ...(set['spec'] as object), volumeClaimTemplates } };
}

/** Adds `spec.storage.claimTemplate`, as in TEMPLATE_ANNOTATION, to the metadata of a claim. */
export function withTemplate(own: Metadata, json: string | undefined): Metadata {
  if (json === undefined) return own;
  const { labels, annotations = {} } = JSON.parse(json) as Metadata;
  // The operator would take these for its own records.
  const foreign = Object.entries(annotations).filter(([key]) => !key.startsWith(`${GROUP}/`));
  return {
    ...own,
    labels: { ...labels, ...own.labels },
    annotations: {
      ...Object.fromEntries(foreign),
      ...own.annotations,
      [TEMPLATE_ANNOTATION]: json,
    },
  };
}

/** The mark of a move that is no longer requested makes no difference. */
export function isSameVolume(present: NewVolume, wanted: NewVolume): boolean {
  return (
    compareAmounts(present.size, wanted.size) === 0 &&
    present.storageClassName === wanted.storageClassName &&
    present.template === wanted.template &&
    present.move === (wanted.move ?? present.move)
  );
}
