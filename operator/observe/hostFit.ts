/** Evaluates the scheduler's hard rules about a host: cordons, taints and labels. */
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';

const CORDON: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
/** Kubernetes sets these taints for conditions that pass, such as memory pressure. */
const CONDITION_PREFIX = 'node.kubernetes.io/';

type Labels = Readonly<Record<string, string>>;

interface Taint {
  readonly key: string;
  readonly value?: string;
  readonly effect: string;
}

interface Toleration extends Partial<Taint> {
  readonly operator?: string;
}

interface Requirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

interface NodeAffinity {
  readonly requiredDuringSchedulingIgnoredDuringExecution?: {
    readonly nodeSelectorTerms: readonly {
      readonly matchExpressions?: readonly Requirement[];
      readonly matchFields?: readonly Requirement[];
    }[];
  };
}

/** The parts of a Kubernetes Node that matter here. */
export interface Host {
  readonly metadata: { readonly name: string; readonly labels?: Labels };
  readonly spec?: { readonly unschedulable?: boolean; readonly taints?: readonly Taint[] };
}

/** Where a pod may run. */
export type Placement = Pick<
  WalrusClusterSpec['placement'],
  'nodeSelector' | 'affinity' | 'tolerations'
>;

/** Says why a new pod could not run on the host, as the end of a sentence; null if it could. */
export function whyUnfit(host: Host, placement: Placement): string | null {
  const { nodeSelector = {}, affinity = {}, tolerations = [] } = placement;
  if (Object.entries(nodeSelector).some(([key, value]) => host.metadata.labels?.[key] !== value))
    return 'does not match spec.placement.nodeSelector';
  if (!matchesAffinity(host, affinity['nodeAffinity'] ?? {}))
    return 'does not match spec.placement.affinity';
  const taint = lastingTaints(host).find(
    (each) => !tolerations.some((toleration) => tolerates(toleration, each)),
  );
  if (taint === undefined) return null;
  return taint === CORDON ? 'is cordoned' : `has the untolerated taint ${taint.key}`;
}

/** Whether a new pod could run on the host now. */
export function takesPods(host: Host, placement: Placement): boolean {
  const isUnwell = host.spec?.taints?.some(({ key }) => key.startsWith(CONDITION_PREFIX)) === true;
  return !isUnwell && whyUnfit(host, placement) === null;
}

function lastingTaints({ spec: { unschedulable, taints = [] } = {} }: Host): readonly Taint[] {
  const lasting = taints.filter(
    ({ key, effect }) => effect !== 'PreferNoSchedule' && !key.startsWith(CONDITION_PREFIX),
  );
  return unschedulable === true ? [CORDON, ...lasting] : lasting;
}

function tolerates({ key = '', effect = '', ...rest }: Toleration, taint: Taint): boolean {
  if (!['', taint.key].includes(key) || !['', taint.effect].includes(effect)) return false;
  return rest.operator === 'Exists' || (rest.value ?? '') === (taint.value ?? '');
}

function matchesAffinity({ metadata }: Host, affinity: NodeAffinity): boolean {
  const terms = affinity.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  if (terms === undefined) return true;
  return terms.some(
    ({ matchExpressions = [], matchFields = [] }) =>
      matchExpressions.every((each) => satisfies(metadata.labels?.[each.key], each)) &&
      matchFields.every((each) => satisfies(metadata.name, each)),
  );
}

function satisfies(value: string | undefined, { operator, values = [] }: Requirement): boolean {
  const isListed = value !== undefined && values.includes(value);
  const results: Readonly<Record<string, boolean>> = {
    In: isListed,
    NotIn: !isListed,
    Exists: value !== undefined,
    DoesNotExist: value === undefined,
    Gt: Number(value) > Number(values[0]),
    Lt: Number(value) < Number(values[0]),
  };
  return results[operator] ?? true;
}
