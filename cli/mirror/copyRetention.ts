/** Tells until when a topic keeps its copied records after a cutover. */
import { isWalrusError, messageOf } from '../../base/errors.ts';
import { ageText } from '../../base/text/ageText.ts';
import { sizeText } from '../../base/units.ts';
import type { CommandContext } from '../command.ts';
import { retentionOf } from '../destructive/retentionEffects.ts';

/** The lookup must not hold up a cutover. */
const LOOKUP_MS_MAX = 5000;
/** The end of what a `Date` holds. A retention can be longer. */
const TIME_MS_MAX = 8.64e15;

export const DELETE_SOONER =
  'Record timestamps do not count for retention. To delete copies sooner, preview that with `walrus topic delete-records TOPIC --before TIME`.';

/** A limit that does not apply is null. */
export interface CopyRetention {
  readonly retentionMs: number | null;
  readonly retentionBytes: number | null;
  /** No copy expires by age before this time, because none is older than the mirror. */
  readonly keptUntilMs: number | null;
  /** All have expired by this time, because the cutover seals the last ones. */
  readonly expiredByMs: number | null;
}

/** @returns null after a warning, if the topic cannot be described. */
export async function copyRetentionOf(
  context: CommandContext,
  topic: string,
): Promise<CopyRetention | null> {
  const timeout = AbortSignal.timeout(LOOKUP_MS_MAX);
  try {
    const admin = (await context.client()).admin.withSignal(timeout);
    const { ageMs, sizeBytes } = retentionOf(await admin.describeTopicConfigs(topic), {}, {});
    const { createdAtMs } = await admin.describeTopic(topic);
    const expiredByMs = Math.max(Date.now(), createdAtMs) + ageMs;
    const expires = expiredByMs <= TIME_MS_MAX;
    return {
      retentionMs: expires ? ageMs : null,
      retentionBytes: sizeBytes === Infinity ? null : sizeBytes,
      keptUntilMs: expires ? createdAtMs + ageMs : null,
      expiredByMs: expires ? expiredByMs : null,
    };
  } catch (error) {
    if (!timeout.aborted && !isWalrusError(error)) throw error;
    context.output.warn(
      `cannot tell how long ${topic} keeps its copied records: ${messageOf(error)}`,
    );
    return null;
  }
}

/** The indented line below a topic's outcome, if its retention is known. */
export function retentionLines(retention: CopyRetention | null): string[] {
  if (retention === null) return [];
  const { retentionBytes } = retention;
  const bySize =
    retentionBytes === null
      ? ''
      : `; retention.bytes also deletes the oldest beyond ${sizeText(retentionBytes)} per partition`;
  return [`  its copied records ${byAge(retention)}${bySize}`];
}

function byAge({ retentionMs, keptUntilMs, expiredByMs }: CopyRetention): string {
  if (retentionMs === null || keptUntilMs === null || expiredByMs === null)
    return 'do not expire by age';
  const atMost = `at most until ${new Date(expiredByMs).toISOString()}`;
  return keptUntilMs > Date.now()
    ? `stay at least until ${new Date(keptUntilMs).toISOString()}, and ${atMost}`
    : `stay ${atMost}; those that were copied over ${ageText(retentionMs)} ago can expire at once`;
}
