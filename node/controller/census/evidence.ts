/** What each disk is known to hold at one moment. Being listed in an ensemble is not holding. */
import type { Offset, SegmentId } from '../../../base/units.ts';
import type { Reports } from './reportPoll.ts';

/** The state of a disk. `Down` includes a failed one, which may work again after a restart. */
export type DiskCondition = 'Reported' | 'Unreported' | 'Down' | 'Lost';

/** The state of a listed replica. One that is `Trailing` has lacked the sealed end for a moment. */
export type Holding =
  | 'Complete'
  | 'Trailing'
  | 'Behind'
  | 'Damaged'
  | Exclude<DiskCondition, 'Reported'>;

export interface DiskEvidence {
  readonly condition: DiskCondition;
  readonly behind: ReadonlySet<SegmentId>;
  /** Where its short replicas of sealed segments end, by its own report. */
  readonly tails: ReadonlyMap<SegmentId, Offset>;
  readonly damaged: ReadonlySet<SegmentId>;
  readonly unlisted: ReadonlySet<SegmentId>;
}

/** By disk id, without lost disks. */
export type CensusEvidence = ReadonlyMap<string, DiskEvidence>;

const NONE: ReadonlySet<SegmentId> = new Set();
const LOST_DISK: DiskEvidence = {
  condition: 'Lost',
  behind: NONE,
  tails: new Map(),
  damaged: NONE,
  unlisted: NONE,
};

/** Indexes the reports. @param lagging - As `Laggards` finds them. */
export function evidenceOf(
  reports: Reports,
  lagging: ReadonlyMap<string, ReadonlySet<SegmentId>>,
): CensusEvidence {
  const evidence = new Map<string, DiskEvidence>();
  for (const [diskId, report] of reports) {
    const behind = lagging.get(diskId) ?? NONE;
    if (typeof report === 'string') {
      const condition = report === 'Down' ? 'Down' : 'Unreported';
      evidence.set(diskId, { ...LOST_DISK, condition, behind });
      continue;
    }
    evidence.set(diskId, {
      condition: report.isExhaustive ? 'Reported' : 'Unreported',
      behind,
      tails: new Map(report.sealed.map(({ segmentId, tail }) => [segmentId, tail])),
      damaged: new Set(report.damaged),
      unlisted: new Set(report.unlisted),
    });
  }
  return evidence;
}

/** Looks up a disk, which may be lost. */
export function diskIn(evidence: CensusEvidence, diskId: string): DiskEvidence {
  return evidence.get(diskId) ?? LOST_DISK;
}

/** Judges a disk's replica of a segment whose ensemble lists it. */
export function holdingOf(disk: DiskEvidence, segmentId: SegmentId): Holding {
  if (disk.damaged.has(segmentId)) return 'Damaged';
  if (disk.behind.has(segmentId)) return 'Behind';
  if (disk.tails.has(segmentId)) return 'Trailing';
  return disk.condition === 'Reported' ? 'Complete' : disk.condition;
}
