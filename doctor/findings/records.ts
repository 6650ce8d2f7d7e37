/** Whether records can be written, and are read. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { quoted, shellWord } from '../../base/text/quoting.ts';
import { ageText } from '../../base/text/ageText.ts';
import { counted } from '../../base/text/counted.ts';
import { ownStallMs } from '../../base/cluster/groupStalls.ts';
import type { GroupFacts } from '../facts.ts';
import { listed } from '../finding.ts';
import type { Check, Finding } from '../finding.ts';
import { AFTER_LOSS, hasLoss } from './replication.ts';

/** As the alert WalrusGroupStuck. */
const UNMOVED_MS_MAX = 15 * 60 * 1000;
/** The committed offsets of GET, which nobody has to keep up with. */
const SHARED_CURSORS = '$text';
/** How many groups are named, each kind of problem for itself. */
const GROUPS_COUNT_MAX = 5;

const SEGMENTS = 'walrus segment list';

export const segmentsUnavailable: Check = ({ segments, nodes, replication }) => {
  const count = segments?.unavailable ?? 0;
  if (count === 0) return [];
  const remedy = nodes.every(({ isAlive }) => isAlive === true)
    ? 'if the cluster has fewer nodes than their replication factor, add nodes or lower it'
    : 'start the nodes that are down';
  return [
    {
      severity: 'critical',
      what: `${counted(count, 'partition accepts', 'partitions accept')} no records`,
      why: `Too few of their replicas are up for a quorum: ${hasLoss(replication) ? AFTER_LOSS : remedy}`,
      command: SEGMENTS,
    },
  ];
};

export const segmentsRecovering: Check = ({ segments, replication }) => {
  const count = segments?.recovering ?? 0;
  if (count === 0) return [];
  return [
    {
      severity: 'warning',
      what: `${counted(count, 'partition is waiting', 'partitions are waiting')} for a new leader`,
      why: hasLoss(replication)
        ? `Too few replicas are left: ${AFTER_LOSS}`
        : 'This usually takes about a second; if it persists, too few replicas are reachable',
      command: SEGMENTS,
    },
  ];
};

export const groupsBelowStart: Check = ({ groups }) =>
  byGroup(
    (groups ?? []).filter(({ isBelowStart, isAbandoned }) => isBelowStart && isAbandoned !== true),
  ).map(([group, places]) => ({
    severity: group === SHARED_CURSORS ? 'notice' : 'warning',
    what: `Group ${quoted(group)} has missed records`,
    why: `They were deleted before it had read them, in ${places}: the group is too slow, or the retention is too short; delete the group if nobody uses it`,
    command: describeCommand(group),
  }));

export const groupsStuck: Check = ({ groups }) => {
  const stuck = (groups ?? []).filter(
    (each) =>
      each.group !== SHARED_CURSORS &&
      !each.isBelowStart &&
      each.isAbandoned !== true &&
      (each.lag ?? 0) > 0 &&
      (each.stalledMs ?? ownStallMs(each)) > UNMOVED_MS_MAX,
  );
  const findings = byGroup(stuck).map(([group, places, first]): Finding => {
    const age = ageText(first.unmovedMs ?? undefined);
    return {
      severity: 'warning',
      what: `Group ${quoted(group)} has unread records and has not moved for ${age}`,
      why: `Its consumers of ${places} are stopped, or cannot get past a record; delete the group if nobody uses it`,
      command: describeCommand(group),
    };
  });
  const others = [...new Set(stuck.map(({ group }) => quoted(group)))].slice(GROUPS_COUNT_MAX);
  if (others.length === 0) return findings;
  return findings.concat({
    severity: 'warning',
    what: `More groups have unread records and have not moved: ${listed(others)}`,
    why: `Only the first ${GROUPS_COUNT_MAX} have a finding of their own`,
    command: 'walrus group list',
  });
};

export const groupsAbandoned: Check = ({ groups }) =>
  byGroup(
    (groups ?? []).filter(
      ({ isAbandoned, isBelowStart, lag }) =>
        isAbandoned === true && (isBelowStart || (lag ?? 0) > 0),
    ),
  ).map(([group, places]) => ({
    severity: 'notice',
    what: `Group ${quoted(group)} has abandoned ${places}`,
    why: 'No consumer has read there for a day, so its lag raises no alert: start one, or delete the group if nobody uses it',
    command: describeCommand(group),
  }));

function describeCommand(group: string): string {
  if (shellWord(group) === null) return 'walrus group list --json';
  return walrusCommand('group describe', [group]);
}

/** Each group with its partitions as text, and the first of them. */
function byGroup(found: readonly GroupFacts[]): (readonly [string, string, GroupFacts])[] {
  const groups = Map.groupBy(found, ({ group }) => group);
  return [...groups].slice(0, GROUPS_COUNT_MAX).flatMap(([group, [first, ...rest]]) => {
    if (first === undefined) return [];
    const places = [first, ...rest].map(({ topic, partition }) => `${topic}/${partition}`);
    return [[group, listed(places), first] as const];
  });
}
