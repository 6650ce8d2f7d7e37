/**
 * The engine's ways to write and read, scaled down so that the few small records of a run take
 * them.
 */
import { KIB } from '../../base/units.ts';
import type { WalrusNodeOptions } from '../start/nodeOptions.ts';
import type { ErasureTiming } from '../storage/erasure/eraser.ts';
import { journalWithin } from '../storage/journal/journal.ts';
import type { StreamRules } from '../storage/write/streamWriter.ts';

export interface SimStorage extends Pick<
  WalrusNodeOptions,
  'journal' | 'directWrites' | 'erasure'
> {
  /** What producers add to each batch, as the key of its first record. */
  readonly paddingBytes: number;
  /** Reads can wait for the device, so old records have to be loaded first. */
  readonly isCold?: boolean;
}

export const SIM_REPLAY_BYTES_MAX = 2 * KIB;

const JOURNAL = { ...journalWithin(0), sizeBytes: 16 * KIB, holdMs: 1000 };

const ERASURE: ErasureTiming = { tickMs: 1000, urgentMs: 2000, routineMs: 4800 };

/** A replica that nobody reads is written directly from its second block on. */
const EAGER_STREAMS: StreamRules = {
  policy: { choose: () => 'direct', onWritten: () => undefined },
  directClassMin: 1,
  writeBytesMin: 0,
};

export const SIM_STORAGE = {
  usual: { journal: JOURNAL, directWrites: true, paddingBytes: 0 },
  journaled: {
    journal: { ...JOURNAL, membersMin: 1 },
    directWrites: true,
    erasure: ERASURE,
    paddingBytes: 0,
    isCold: true,
  },
  direct: {
    journal: JOURNAL,
    directWrites: EAGER_STREAMS,
    erasure: ERASURE,
    paddingBytes: 4 * KIB,
    isCold: true,
  },
} as const satisfies Record<string, SimStorage>;
