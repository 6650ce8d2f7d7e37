/**
 * Serves UnreadRecords on a leader: the high watermark and, if it is found in time, the append time
 * of the oldest unread record.
 */
import { isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import { UNREAD_RECORDS } from '../../../protocol/peer/lag.ts';
import type { Unread, UnreadRequest, UnreadResponse } from '../../../protocol/peer/lag.ts';
import { baseTimestampOf } from '../../../protocol/recordBatch.ts';
import { nextReadable, partitionRecord, segmentContaining } from '../../state/queries.ts';
import { estimatedTimeOf } from '../../state/tiering/remoteLog.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { LogReader } from '../../log/read/logReader.ts';
import type { Router } from '../../log/router.ts';
import { appendedAtMs } from './recordTime.ts';

/** The time budget for append times. Shorter than the caller's timeout. */
const READ_MS_MAX = 500;
/** How long to read before yielding to the event loop. */
const SLICE_MS = 5;
/** How many records are read from other nodes for one response. */
const REMOTE_READS_MAX = 32;

export interface ResponderServices {
  readonly context: ServerContext;
  readonly router: Router;
  readonly reader: LogReader;
}

/** A response under construction. */
interface PartialResponse {
  readonly unread: (Unread | undefined)[];
  readonly remote: Promise<void>[];
  readonly untilMs: number;
}

export class UnreadResponder {
  readonly #services: ResponderServices;

  constructor(services: ResponderServices) {
    this.#services = services;
    services.context.parts.rpc.handle(UNREAD_RECORDS, (request) => this.#serve(request));
  }

  async #serve({ positions }: UnreadRequest): Promise<UnreadResponse> {
    const { clock } = this.#services.context;
    const untilMs = clock.monotonicMs() + READ_MS_MAX;
    const partial: PartialResponse = { unread: [], remote: [], untilMs };
    let sliceMs = clock.monotonicMs();
    for (const committed of positions) {
      this.#addResult(partial, committed);
      if (clock.monotonicMs() < sliceMs + SLICE_MS) continue;
      await this.#pause(0);
      sliceMs = clock.monotonicMs();
    }
    if (partial.remote.length > 0) {
      const leftMs = Math.max(0, untilMs - clock.monotonicMs());
      await Promise.race([Promise.all(partial.remote), this.#pause(leftMs)]);
    }
    return { unread: [...partial.unread] };
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#services.context.clock.setTimer(delayMs, resolve));
  }

  #addResult(
    { unread, remote, untilMs }: PartialResponse,
    { segmentId, offset }: UnreadRequest['positions'][number],
  ): void {
    const { router, context } = this.#services;
    const segment = router.metadata.segments.get(segmentId);
    const endOffset = segment === undefined ? null : this.#endOf(segment);
    if (segment === undefined || endOffset === null) {
      unread.push(undefined);
      return;
    }
    const index = unread.push({ endOffset }) - 1;
    const from = nextReadable(router.metadata, segment, offset);
    if (from >= endOffset || context.clock.monotonicMs() >= untilMs) return;
    const holder = segmentContaining(router.metadata, segment, from);
    if (holder === undefined) {
      // Metrics must not download records.
      const oldestMs = estimatedTimeOf(
        partitionRecord(router.metadata, segment.topic, segment.partition),
        from,
      );
      if (oldestMs !== null) unread[index] = { endOffset, oldestMs };
      return;
    }
    const note = (bytes: Uint8Array): void => {
      const oldestMs = appendedAtMs(baseTimestampOf(bytes), holder, context.clock.wallMs());
      if (oldestMs !== null) unread[index] = { endOffset, oldestMs };
    };
    const local = this.#services.reader.readHere(segment, from, 1);
    if (local.type === 'Batches') note(local.read.bytes);
    else if (local.type === 'Elsewhere' && remote.length < REMOTE_READS_MAX) {
      remote.push(this.#readElsewhere(holder, from, note));
    }
  }

  /** null: another node may lead by now. */
  #endOf(segment: SegmentRecord): Offset | null {
    const { router, context } = this.#services;
    const isKnown = router.isMine(segment) && context.parts.segments.namesEnd(segment);
    return isKnown ? context.parts.host.committedOffset(segment) : null;
  }

  async #readElsewhere(
    segment: SegmentRecord,
    from: Offset,
    note: (bytes: Uint8Array) => void,
  ): Promise<void> {
    try {
      note((await this.#services.reader.readElsewhere(segment, from, 1)).bytes);
    } catch (error) {
      if (!isWalrusError(error)) throw error; // the time stays unknown
    }
  }
}
