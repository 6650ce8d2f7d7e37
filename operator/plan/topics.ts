/**
 * What is to be done for a WalrusTopic, and what its status says. Pure. The operator changes what
 * the spec names, and leaves the rest of a topic as it is.
 */
import type { WalrusError } from '../../base/errors.ts';
import type { TopicJudgement } from '../api/topicReasons.ts';
import { DECLARED_CONFIG_NAMES, fieldOf, textOf, valuesOf } from '../api/topicConfigs.ts';
import type { DeclaredConfigName, ConfigTexts, ConfigValues } from '../api/topicConfigs.ts';
import { FORCE_PARTITIONS_ANNOTATION, forcesPartitions, topicNameOf } from '../api/walrusTopic.ts';
import type { WalrusTopic, WalrusTopicStatus } from '../api/walrusTopic.ts';
import { readyCondition } from './readyCondition.ts';

/** A setting that holds, and whether the topic has it of its own or from the cluster's defaults. */
interface FoundConfig {
  readonly value: number | string;
  readonly source: 'topic' | 'default' | 'built-in';
}

/** A topic as the cluster has it. */
export interface FoundTopic {
  readonly topicId: number;
  readonly partitions: number;
  readonly replicas: number;
  readonly configs: { readonly [Name in DeclaredConfigName]?: FoundConfig };
}

export interface NewTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor?: number;
  readonly ackQuorum?: number;
  readonly configs: ConfigValues;
}

export interface TopicChange {
  readonly partitions?: number;
  readonly force?: boolean;
  readonly replicationFactor?: number;
  /** null: back to the default. */
  readonly configs: ConfigValues<null>;
}

export function newTopicOf(
  topic: WalrusTopic,
  replicas: number | undefined = topic.spec.replicas,
): NewTopic {
  const { partitions = 1, settings } = topic.spec;
  return {
    name: topicNameOf(topic),
    partitions,
    ...(replicas === undefined
      ? {}
      : { replicationFactor: replicas, ackQuorum: (replicas + 1) / 2 }),
    configs: { ...inheritedOptOutOf(topic), ...valuesOf(settings) },
  };
}

/**
 * Below feature level 10, a spec opted out of the backup with `remote.storage.enable: false`. The
 * upgrade has converted the topic but not the spec, so a topic that is created again keeps that.
 */
function inheritedOptOutOf({ spec, status }: WalrusTopic): ConfigValues {
  const isOptedOut =
    valuesOf(spec.settings)['remote.storage.enable'] === 'false' &&
    status?.settings?.['backup.enable'] === 'false';
  return isOptedOut ? { 'backup.enable': 'false' } : {};
}

/** @returns null if there is nothing to change, or nothing that can be changed. */
export function changeOf(topic: WalrusTopic, found: FoundTopic): TopicChange | null {
  const { spec, status } = topic;
  const wanted = valuesOf(spec.settings);
  const applied = status?.appliedSettings ?? [];
  const changes = DECLARED_CONFIG_NAMES.map((name) => {
    const now = found.configs[name];
    const value = wanted[name];
    const isOwn = now?.source === 'topic';
    if (value !== undefined) return [name, isOwn && now.value === value ? undefined : value];
    return [name, isOwn && applied.includes(fieldOf(name)) ? null : undefined];
  });
  const settings = changes.filter(([, value]) => value !== undefined);
  const { partitions = found.partitions, replicas = found.replicas } = spec;
  const layout = {
    ...(partitions > found.partitions && {
      partitions,
      ...(forcesPartitions(topic) && { force: true }),
    }),
    ...(replicas !== found.replicas && { replicationFactor: replicas }),
  };
  if (settings.length + Object.keys(layout).length === 0) return null;
  return {
    ...layout,
    configs: Object.fromEntries(settings) as TopicChange['configs'],
  };
}

/** A change in words: `partitions 6 (was 3), retention 7d (was 1d)`. */
export function wordsOf(
  { partitions, replicationFactor, configs }: TopicChange,
  found: FoundTopic,
): string {
  const changes = DECLARED_CONFIG_NAMES.flatMap((name) => {
    const value = configs[name];
    if (value === undefined) return [];
    const before = found.configs[name]?.value;
    const was = before === undefined ? '' : ` (was ${textOf(name, before)})`;
    return [`${fieldOf(name)} ${value === null ? 'default' : textOf(name, value)}${was}`];
  });
  if (replicationFactor !== undefined) {
    changes.unshift(`replicas ${replicationFactor} (was ${found.replicas})`);
  }
  if (partitions !== undefined) {
    changes.unshift(`partitions ${partitions} (was ${found.partitions})`);
  }
  return changes.join(', ');
}

/** What holds after everything that can be changed was changed. */
export function judge({ spec }: WalrusTopic, found: FoundTopic): TopicJudgement {
  const { partitions = found.partitions, replicas = found.replicas } = spec;
  if (partitions < found.partitions) {
    const message = `The topic has ${found.partitions} partitions, and the count cannot be reduced. Set spec.partitions to ${found.partitions}`;
    return ['False', 'FewerPartitions', message];
  }
  if (replicas !== found.replicas) {
    const message = `The replication factor is ${found.replicas}, and has not been changed to ${replicas} yet`;
    return ['False', 'OtherReplicas', message];
  }
  return ['True', 'AsDeclared', ''];
}

/**
 * Which object the operator follows for each topic of a cluster, by the name of the topic: the one
 * that has it already, and otherwise the oldest.
 */
export function holdersOf(topics: readonly WalrusTopic[]): ReadonlyMap<string, WalrusTopic> {
  const holders = new Map<string, WalrusTopic>();
  for (const topic of [...topics].sort(byAge)) {
    const name = topicNameOf(topic);
    holders.getOrInsert(name, topic);
  }
  return holders;
}

function byAge(a: WalrusTopic, b: WalrusTopic): number {
  const rankOf = ({ metadata, status }: WalrusTopic): string =>
    `${Number(status?.topicId === undefined)} ${metadata.creationTimestamp} ${metadata.name}`;
  return rankOf(a) < rankOf(b) ? -1 : 1;
}

export const MIRRORED: TopicJudgement = [
  'True',
  'Mirrored',
  'Configs and partitions follow the source until the cutover',
];

export function awaitingMirror(mirror: string): TopicJudgement {
  const message = `WalrusMirror ${mirror} may copy this topic. If its source has none, the topic is created after about a minute of mirroring. To skip the wait, add the name to its spec.excludeTopics`;
  return ['False', 'AwaitingMirror', message];
}

/** As `changeOf`, but a mirrored topic takes its configs and partitions from its source. */
export function allowedChange(
  topic: WalrusTopic,
  found: FoundTopic,
  isMirrored: boolean,
): TopicChange | null {
  const change = changeOf(topic, found);
  if (change === null || !isMirrored) return change;
  const { replicationFactor } = change;
  return replicationFactor === undefined ? null : { replicationFactor, configs: {} };
}

/** The cluster has rejected a change. */
export function refused({ spec }: WalrusTopic, { message, details }: WalrusError): TopicJudgement {
  const annotation = `${FORCE_PARTITIONS_ANNOTATION}: "${spec.partitions}"`;
  const remedy = details['isForceable'] === true ? ` with the annotation ${annotation}` : '';
  return ['False', 'Refused', message + remedy];
}

export function declaredTwice(holder: WalrusTopic): TopicJudgement {
  const message = `WalrusTopic ${holder.metadata.name} declares the same topic and takes precedence. Delete one of the two`;
  return ['False', 'DeclaredTwice', message];
}

export interface TopicObservation {
  /** null: unknown at the moment, so what was known stays. */
  readonly found: FoundTopic | null;
  readonly nowMs: number;
  readonly storageQuota?: WalrusTopicStatus['storageQuota'];
}

export function topicStatusOf(
  topic: WalrusTopic,
  judgement: TopicJudgement,
  { found, nowMs, storageQuota }: TopicObservation,
): WalrusTopicStatus {
  const [, reason] = judgement;
  return {
    observedGeneration: topic.metadata.generation,
    topicName: topicNameOf(topic),
    // An object that is not followed knows nothing of the topic.
    ...(reason === 'DeclaredTwice' ? { appliedSettings: [] } : factsOf(topic, found)),
    ...(storageQuota !== undefined && { storageQuota }),
    conditions: [readyCondition(topic, withQuota(judgement, storageQuota), nowMs)],
  };
}

/** A topic that rejects writes is not ready, even if it matches its spec. */
function withQuota(
  judgement: TopicJudgement,
  quota: TopicObservation['storageQuota'],
): TopicJudgement {
  if (judgement[0] !== 'True' || quota?.full !== true) return judgement;
  const message = `Writes are rejected: the storage quota of ${quota.prefix} is full. Shorten settings.retention, or delete records. Deleting a WalrusTopic frees space only with deletionPolicy: Delete`;
  return ['False', 'StorageQuotaFull', message];
}

type Facts = Omit<WalrusTopicStatus, 'observedGeneration' | 'topicName' | 'conditions'>;

function factsOf(topic: WalrusTopic, found: FoundTopic | null): Facts {
  if (found !== null) {
    const { topicId, partitions, replicas, configs } = found;
    return {
      topicId,
      partitions,
      replicas,
      settings: textsOf(configs),
      appliedSettings: appliedSettings(topic, found),
    };
  }
  const {
    topicId,
    partitions,
    replicas,
    settings,
    appliedSettings: applied = [],
  } = topic.status ?? {};
  return {
    ...(topicId === undefined ? {} : { topicId }),
    ...(partitions === undefined ? {} : { partitions }),
    ...(replicas === undefined ? {} : { replicas }),
    ...(settings === undefined ? {} : { settings }),
    appliedSettings: applied,
  };
}

function textsOf(configs: FoundTopic['configs']): ConfigTexts {
  const known = DECLARED_CONFIG_NAMES.flatMap((name) => {
    const setting = configs[name];
    return setting === undefined ? [] : [[fieldOf(name), textOf(name, setting.value)]];
  });
  return Object.fromEntries(known) as ConfigTexts;
}

/** Those that are as the spec says, and those that are still to be reset. */
function appliedSettings({ spec, status }: WalrusTopic, found: FoundTopic): readonly string[] {
  const wanted = valuesOf(spec.settings);
  const before = status?.appliedSettings ?? [];
  return DECLARED_CONFIG_NAMES.filter((name) => {
    const { source, value } = found.configs[name] ?? {};
    return source === 'topic' && (value === wanted[name] || before.includes(fieldOf(name)));
  }).map(fieldOf);
}
