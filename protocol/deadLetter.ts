/** The headers of a dead letter, as in Kafka (KIP-1191). Their values are text. */

export const DEAD_LETTER_PREFIX = '__dlq.errors.';

export const DEAD_LETTER_HEADER = {
  topic: `${DEAD_LETTER_PREFIX}topic`,
  partition: `${DEAD_LETTER_PREFIX}partition`,
  offset: `${DEAD_LETTER_PREFIX}offset`,
  group: `${DEAD_LETTER_PREFIX}group`,
  deliveryCount: `${DEAD_LETTER_PREFIX}delivery.count`,
  message: `${DEAD_LETTER_PREFIX}message`,
} as const;

/** The place of the record that a letter is about. */
export interface LetterPlace {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/**
 * @param textOf - Returns a header's value; empty if it is missing.
 * @returns null unless the headers are those of a letter of this queue.
 */
export function readLetterPlace(
  textOf: (header: string) => string,
  queue: string,
): LetterPlace | null {
  const partition = textOf(DEAD_LETTER_HEADER.partition);
  const offset = textOf(DEAD_LETTER_HEADER.offset);
  if (textOf(DEAD_LETTER_HEADER.group) !== queue) return null;
  if (!/^\d{1,9} \d{1,15}$/.test(`${partition} ${offset}`)) return null;
  const topic = textOf(DEAD_LETTER_HEADER.topic);
  return { topic, partition: Number(partition), offset: Number(offset) };
}

/** Unless its queue copies records, a letter has nothing but its own headers. */
export function hasCopy(letter: {
  readonly key: unknown;
  readonly value: unknown;
  readonly headers: readonly { readonly key: string }[];
}): boolean {
  const { key, value, headers } = letter;
  return (
    (key ?? value) !== null || headers.some((each) => !each.key.startsWith(DEAD_LETTER_PREFIX))
  );
}

/** What a letter's headers say about the failure. */
export function readLetterFailure(textOf: (header: string) => string): {
  deliveryCount: number;
  reason: string;
} {
  const count = /^\d{1,9}$/.exec(textOf(DEAD_LETTER_HEADER.deliveryCount))?.[0] ?? 0;
  return { deliveryCount: Number(count), reason: textOf(DEAD_LETTER_HEADER.message) };
}
