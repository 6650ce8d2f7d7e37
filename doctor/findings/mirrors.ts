/** Mirrored topics that need attention. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import {
  MIRROR_TROUBLES,
  isLeftBehind,
  mirrorTroubles,
} from '../../base/cluster/mirrorTroubles.ts';
import type { Facts } from '../facts.ts';
import { listed } from '../finding.ts';
import type { Finding } from '../finding.ts';

const KINDS = [...MIRROR_TROUBLES, 'NotCopied'] as const;

const WORDS: Readonly<Record<(typeof KINDS)[number], readonly [what: string, remedy: string]>> = {
  // The worker's reason names the remedy.
  Stopped: ['Mirroring has stopped for', 'it stays readable, and does not continue automatically'],
  SourceWritten: [
    'Producers have written to the former source of',
    'those records are not copied, so move their producers here',
  ],
  Silent: [
    'No mirror worker reports on',
    'start `walrus mirror run` or read its log, and if the source is lost, use `walrus mirror failover`',
  ],
  Blocked: ['Mirroring is held up for', 'the worker continues once the cause is fixed'],
  Losses: [
    'Records may be missing or changed in',
    'promote it with --accept-losses, or see docs/mirroring.md#losses: a new copy fixes missed tombstones and records that were lost here, but lacks what the source has deleted',
  ],
  GroupConflict: ['Some group offsets are not copied for', 'until then, it cannot be promoted'],
  StaleOffsets: [
    'The copied group offsets are stale for',
    'after a failover, consumers would repeat or skip records',
  ],
  NotCopied: ['A mirror selects, but does not copy,', 'a cutover would leave it behind'],
};

/** Returns one finding for each kind of trouble, explained by its first topic. */
export function mirrorsTroubled({ mirrors }: Pick<Facts, 'mirrors'>): Finding[] {
  const { topics = [], nowMs = 0, uncopied = [] } = mirrors ?? {};
  const all = [
    ...topics.flatMap(({ topic, mirror }) =>
      mirrorTroubles(mirror, nowMs).map((trouble) => ({ topic, ...trouble })),
    ),
    ...uncopied.filter(isLeftBehind).map((each) => ({ ...each, kind: 'NotCopied' })),
  ];
  return KINDS.flatMap((kind) => {
    const found = all.filter((each) => each.kind === kind);
    const [first] = found;
    if (first === undefined) return [];
    const [what, remedy] = WORDS[kind];
    return {
      severity: 'warning',
      what: `${what} ${listed([...new Set(found.map(({ topic }) => topic))])}`,
      why: `${first.topic}: ${first.message}; ${remedy}`,
      command: walrusCommand('mirror status', kind === 'NotCopied' ? [] : [first.topic]),
    };
  });
}
