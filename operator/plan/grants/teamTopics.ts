/** Decides which WalrusTopics of teams are followed. Pure. */
import { isOfTeam } from '../../api/declared.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { topicNameOf } from '../../api/walrusTopic.ts';
import type { WalrusTopic } from '../../api/walrusTopic.ts';
import {
  covers,
  grantOf,
  madeByOthers,
  oldestFirst,
  outsidePrefixes,
  peerProblem,
} from './grants.ts';
import type { Denials, Grant } from './grants.ts';
import { findPolicyProblem } from './topicPolicy.ts';

export interface TopicOwner {
  readonly namespace: string;
  /** Absent while the topic is being created. */
  readonly topicId?: number;
}

export interface TopicFacts {
  readonly cluster: WalrusCluster;
  /** Both by the topic's name. */
  readonly owners: ReadonlyMap<string, TopicOwner>;
  readonly existing: ReadonlyMap<
    string,
    { readonly topicId: number; readonly replicas: number; readonly partitions: readonly unknown[] }
  >;
}

/** The partitions of each topic of one team. */
type Usage = Map<string, number>;

/** @returns the owners of existing topics from now on. */
export function admitTopics(
  facts: TopicFacts,
  topics: readonly WalrusTopic[],
): { readonly denials: Denials; readonly owners: ReadonlyMap<string, TopicOwner> } {
  const owners = presentOwners(facts);
  const reserved = new Set(topics.filter((each) => !isOfTeam(each)).map(topicNameOf));
  const denials = new Map<string, string>();
  const teams = Map.groupBy(topics.filter(isOfTeam), ({ metadata }) => metadata.namespace);
  for (const [namespace, objects] of teams) {
    const grant = grantOf(facts.cluster, namespace);
    const usage = usageOf({ ...facts, owners }, namespace);
    for (const topic of oldestFirst(objects)) {
      const name = topicNameOf(topic);
      const found = facts.existing.get(name);
      const partitions = Math.max(topic.spec.partitions ?? 1, found?.partitions.length ?? 0);
      const wish = {
        name,
        partitions,
        exists: found !== undefined,
        isReserved: reserved.has(name),
      };
      const problem =
        typeof grant === 'string'
          ? grant
          : (newcomerProblem(facts, usage, name) ??
            problemOf(grant, usage, wish) ??
            findPolicyProblem(grant, topic, found));
      if (problem !== null) {
        denials.set(topic.metadata.uid, problem);
        continue;
      }
      usage.set(name, Math.max(partitions, usage.get(name) ?? 0));
      if (found !== undefined) owners.set(name, { namespace, topicId: found.topicId });
    }
  }
  return { denials, owners };
}

/** Whether a topic may go with its deleted object. Without a grant, a team deletes nothing. */
export function mayDelete(facts: TopicFacts, topic: WalrusTopic): boolean {
  if (!isOfTeam(topic)) return true;
  const { namespace } = topic.metadata;
  const name = topicNameOf(topic);
  const grant = grantOf(facts.cluster, namespace);
  if (typeof grant === 'string' || !covers(grant, name)) return false;
  return presentOwners(facts).get(name)?.namespace === namespace;
}

/** A topic that was deleted and created again belongs to nobody. */
function presentOwners({ owners, existing }: TopicFacts): Map<string, TopicOwner> {
  const present = new Map<string, TopicOwner>();
  for (const [name, owner] of owners) {
    const topicId = existing.get(name)?.topicId;
    if (topicId !== undefined && topicId === (owner.topicId ?? topicId))
      present.set(name, { ...owner, topicId });
  }
  return present;
}

function usageOf({ owners, existing }: TopicFacts, namespace: string): Usage {
  const own = [...owners].filter(([, owner]) => owner.namespace === namespace);
  return new Map(own.map(([name]) => [name, existing.get(name)?.partitions.length ?? 0]));
}

interface Wish {
  readonly name: string;
  readonly partitions: number;
  readonly exists: boolean;
  readonly isReserved: boolean;
}

function newcomerProblem({ cluster }: TopicFacts, usage: Usage, name: string): string | null {
  return usage.has(name) ? null : peerProblem(cluster);
}

function problemOf(grant: Grant, usage: Usage, wish: Wish): string | null {
  const { name } = wish;
  if (!covers(grant, name)) return outsidePrefixes(grant, `The topic ${name}`);
  if (wish.isReserved) return `A WalrusTopic beside the WalrusCluster declares the topic ${name}`;
  if (wish.exists && !usage.has(name) && !grant.adoptExisting) return madeByOthers(`topic ${name}`);
  return limitProblem(grant, usage, wish);
}

/** A limit that was lowered only stops growth. */
function limitProblem(grant: Grant, usage: Usage, { name, partitions }: Wish): string | null {
  if (!usage.has(name) && usage.size >= grant.maxTopics)
    return `The namespace has ${usage.size} topics, retained ones included, and its grant's maxTopics is ${grant.maxTopics}`;
  const added = partitions - (usage.get(name) ?? 0);
  if (added <= 0) return null;
  const total = [...usage.values()].reduce((sum, count) => sum + count, added);
  if (total <= grant.maxPartitions) return null;
  return `The namespace would have ${total} partitions, retained ones included, and its grant's maxPartitions is ${grant.maxPartitions}`;
}
