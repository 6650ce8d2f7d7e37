/**
 * Which nodes vote on the metadata. Every registered disk is a learner, and as many as wanted (1,
 * 3, 5, 7) are voters, spread over hosts and zones (Z5). Pure: returns the next change to make, or
 * none.
 */
import { nodeId } from '../../base/units.ts';
import { majority } from '../raft/configuration.ts';
import { nodeOfServer, serverId } from '../raft/types.ts';
import type { Member, MembershipChange, RaftStatus, ServerId } from '../raft/types.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import { registeredPlaces } from '../state/queries.ts';
import { votersWanted } from '../state/voterCount.ts';
import { crowding, locationOf, onFreestHosts } from './placement/failureDomains.ts';
import type { Location } from './placement/failureDomains.ts';
import type { Sessions } from './liveness/sessions.ts';

/** How many entries a server may be behind to be promoted, or to be preferred over another one. */
export const CAUGHT_UP_LAG_MAX = 100;
/** A voter that is down for this long hands its vote to another node. A restart takes less. */
export const VOTER_DOWN_MS_MAX = 60_000;

/** The next membership change, or null when everything is as wanted. Called on the Raft leader. */
export function nextMembershipChange(
  status: RaftStatus,
  metadata: IndexedMetadata,
  sessions: Sessions,
): MembershipChange | null {
  const wanted = wantedMembers(metadata);
  return learnerChange(status, wanted) ?? voterChange(status, wanted, { metadata, sessions });
}

/** One member for each registered disk. */
function wantedMembers(metadata: IndexedMetadata): ReadonlyMap<ServerId, Member> {
  const members = new Map<ServerId, Member>();
  for (const place of registeredPlaces(metadata)) {
    const id = serverId(place.nodeId, place.diskId);
    members.set(id, { id, address: metadata.nodes.get(place.nodeId)?.peerAddress ?? '' });
  }
  return members;
}

/** Every registered disk joins as a learner. A learner whose disk is lost is removed. */
function learnerChange(
  status: RaftStatus,
  wanted: ReadonlyMap<ServerId, Member>,
): MembershipChange | null {
  const { voters, learners } = status.configuration;
  const known = new Set([...voters, ...learners].map((member) => member.id));
  for (const [id, member] of wanted) if (!known.has(id)) return { type: 'AddLearner', member };
  const gone = learners.find((member) => !wanted.has(member.id));
  return gone === undefined ? null : { type: 'RemoveServer', id: gone.id };
}

function voterChange(
  status: RaftStatus,
  wanted: ReadonlyMap<ServerId, Member>,
  { metadata, sessions }: { metadata: IndexedMetadata; sessions: Sessions },
): MembershipChange | null {
  const { voters } = status.configuration;
  const count = votersWanted(metadata);
  const gone = voters.find((member) => !wanted.has(member.id) && member.id !== status.id);
  // Do this before filling its place: with four voters, one of them lost, every commit would need
  // all three others.
  if (gone !== undefined) return { type: 'RemoveServer', id: gone.id };
  const isLeaving = ({ id }: Member): boolean =>
    metadata.leavingNodes.has(nodeId(nodeOfServer(id)));
  const nodes = { sessions, isLeaving, ...locationsIn(metadata) };
  // A voter that leaves keeps its vote until another one has taken it over.
  if (voters.filter((voter) => !isLeaving(voter)).length < count) {
    const promotion = promotable(status, nodes);
    if (promotion !== null) return promotion;
  }
  if (voters.length <= count) return exchange(status, nodes);
  const self = voters.find(({ id }) => id === status.id);
  // The one too many is this leader, which goes once it has handed over.
  if (self !== undefined && isLeaving(self) && voters.length === count + 1) return null;
  return demotion(status, nodes);
}

/** What the choice of voters knows about the nodes. */
interface Nodes {
  readonly sessions: Sessions;
  readonly isLeaving: (member: Member) => boolean;
  readonly locate: (member: Member) => Location;
  readonly crowdingOf: (member: Member, voters: readonly Member[]) => number;
}

function locationsIn(metadata: IndexedMetadata): Pick<Nodes, 'locate' | 'crowdingOf'> {
  const known = new Map<ServerId, Location>();
  for (const node of metadata.nodes.values()) {
    known.set(serverId(node.nodeId, node.diskId), locationOf(metadata, node));
  }
  const locate = ({ id }: Member): Location => known.get(id) ?? { zone: '', host: id };
  return { locate, crowdingOf: (member, voters) => crowding(locate(member), voters.map(locate)) };
}

/** The learners that are up and were heard from just now, the farthest from the voters first. */
function readyLearners(status: RaftStatus, { sessions, isLeaving, crowdingOf }: Nodes): Member[] {
  const { voters, learners } = status.configuration;
  const staying = voters.filter((voter) => !isLeaving(voter));
  return learners
    .filter(
      (member) =>
        !isLeaving(member) &&
        isUp(status, sessions, member.id) &&
        progressOf(status, member.id)?.isActive === true,
    )
    .sort((a, b) => crowdingOf(a, staying) - crowdingOf(b, staying));
}

function promotable(status: RaftStatus, nodes: Nodes): MembershipChange | null {
  const chosen = readyLearners(status, nodes)[0];
  return chosen === undefined ? null : { type: 'PromoteLearner', id: chosen.id };
}

/**
 * Begins to exchange a voter that stays down, or else one that is badly placed. The promotion comes
 * first: with only two voters left, the loss of one disk would end the cluster.
 */
function exchange(status: RaftStatus, nodes: Nodes): MembershipChange | null {
  const successor = replacement(status, nodes);
  if (successor !== undefined) return { type: 'PromoteLearner', id: successor.id };
  return betterVoter(status, nodes);
}

/**
 * Finds a learner to take the place of a voter that stays down. As with replicas (Z1), the vote may
 * move to another zone, but not onto a host that has more of them.
 */
function replacement(status: RaftStatus, nodes: Nodes): Member | undefined {
  const { sessions, locate, crowdingOf } = nodes;
  const { voters } = status.configuration;
  const others = voters.filter(({ id }) => id !== status.id);
  const upCount = 1 + others.filter(({ id }) => isUp(status, sessions, id)).length;
  if (upCount < majority(voters.length)) return undefined;
  const down = others.filter((voter) => downForMs(sessions, voter) >= VOTER_DOWN_MS_MAX);
  return down.flatMap((voter) => {
    const rest = voters.filter((each) => each !== voter);
    const pool = [voter, ...readyLearners(status, nodes)];
    const sites = pool.map((member) => ({ ...locate(member), member }));
    return onFreestHosts(sites, rest.map(locate))
      .map(({ member }) => member)
      .filter((member) => member !== voter)
      .sort((a, b) => crowdingOf(a, rest) - crowdingOf(b, rest));
  })[0];
}

function downForMs(sessions: Sessions, { id }: Member): number {
  return sessions.downForMs(nodeId(nodeOfServer(id)));
}

/**
 * Promotes a learner that is better placed than some voter; `demotion` completes the exchange. The
 * leader never has to go: whichever voter shares its host or zone can go instead. All voters must
 * be up, or `demotion` would choose one that is down, wherever it is.
 */
function betterVoter(status: RaftStatus, nodes: Nodes): MembershipChange | null {
  const { sessions, crowdingOf } = nodes;
  const { voters } = status.configuration;
  const others = voters.filter(({ id }) => id !== status.id);
  if (!others.every(({ id }) => isUp(status, sessions, id))) return null;
  const improves = (learner: Member): boolean =>
    others.some((voter) => {
      const rest = voters.filter((each) => each !== voter);
      return crowdingOf(learner, rest) < crowdingOf(voter, rest);
    });
  const better = readyLearners(status, nodes).find(improves);
  return better === undefined ? null : { type: 'PromoteLearner', id: better.id };
}

/**
 * Chooses the voter to demote when there is one too many: never the leader, and preferably one that
 * is not known to be up, then one that leaves the cluster, then the one in the most crowded place.
 * A leader that was just elected gives every server time to be heard from, also the dead ones. If
 * one that is up were demoted in place of a dead one, the remaining voters might have no majority,
 * and the change itself could never be committed.
 */
function demotion(
  status: RaftStatus,
  { sessions, isLeaving, crowdingOf }: Nodes,
): MembershipChange | null {
  const { voters } = status.configuration;
  const others = voters.filter(({ id }) => id !== status.id);
  others.sort((a, b) => crowdingOf(a, voters) - crowdingOf(b, voters));
  const doubtful = others.filter(({ id }) => !isUp(status, sessions, id));
  doubtful.sort((a, b) => downForMs(sessions, b) - downForMs(sessions, a));
  const chosen = doubtful[0] ?? others.find(isLeaving) ?? others.at(-1);
  if (chosen === undefined) return null;
  // Up among the voters that remain after the demotion: there are `others.length` of them.
  const upCount = status.configuration.voters.length - Math.max(1, doubtful.length);
  return upCount < majority(others.length) ? null : { type: 'DemoteVoter', id: chosen.id };
}

/** Whether a server is alive, has answered this leader, and has nearly the whole log. */
function isUp(status: RaftStatus, sessions: Sessions, id: ServerId): boolean {
  const progress = progressOf(status, id);
  if (progress?.hasAnswered !== true || !sessions.isAlive(nodeId(nodeOfServer(id)))) return false;
  return progress.matchIndex + CAUGHT_UP_LAG_MAX >= status.lastIndex;
}

function progressOf(
  { progress }: RaftStatus,
  id: ServerId,
): RaftStatus['progress'][number] | undefined {
  return progress.find((peer) => peer.id === id);
}

/**
 * Which server should lead the metadata when this one cannot: the fit voter that is alive and has
 * most of the log; null if there is none.
 */
export function chooseSuccessor(
  { id, configuration, progress }: RaftStatus,
  isFit: (id: ServerId) => boolean = () => true,
): ServerId | null {
  const isVoter = (peer: ServerId): boolean =>
    configuration.voters.some((voter) => voter.id === peer);
  const candidates = progress.filter(
    (peer) => peer.id !== id && peer.isActive && isVoter(peer.id) && isFit(peer.id),
  );
  return candidates.toSorted((a, b) => b.matchIndex - a.matchIndex)[0]?.id ?? null;
}
