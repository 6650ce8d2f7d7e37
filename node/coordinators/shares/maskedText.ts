/** Removes from a message the words that it shares with a record. Pure. */

const MASK = '***';
/** Shorter words are in almost any record, so they count only together with a neighbor. */
const WORD_LENGTH_MIN = 3;
/** Scripts without spaces between words, in which each character counts as one. */
const UNSPACED = String.raw`[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]`;
const WORD = new RegExp(String.raw`${UNSPACED}|[[\p{L}\p{M}\p{N}]--${UNSPACED}]+`, 'gv');

interface Word {
  readonly start: number;
  readonly end: number;
}

/** Thousands of jobs fail with one message, and splitting it costs more than the comparison. */
let lastSplit: { readonly message: string; readonly words: readonly Word[] } | undefined;

function wordsOf(message: string): readonly Word[] {
  if (lastSplit?.message === message) return lastSplit.words;
  const words = Array.from(message.matchAll(WORD), ({ 0: word, index }) => ({
    start: index,
    end: index + word.length,
  }));
  lastSplit = { message, words };
  return words;
}

/** Ignores case. A part of a record's word counts, because parsers quote a few characters. */
export function maskSharedWords(message: string, recordText: string): string {
  const text = recordText.toLowerCase();
  const words = wordsOf(message);
  const isShared = (first: number, last: number): boolean => {
    const from = words[first];
    const to = words[last];
    if (from === undefined || to === undefined) return false;
    return text.includes(message.slice(from.start, to.end).toLowerCase());
  };
  let masked = '';
  let copiedTo = 0;
  for (const [at, { start, end }] of words.entries()) {
    const isQuoted =
      end - start >= WORD_LENGTH_MIN
        ? isShared(at, at)
        : isShared(at - 1, at) || isShared(at, at + 1);
    if (!isQuoted) continue;
    masked += message.slice(copiedTo, start) + MASK;
    copiedTo = end;
  }
  return masked + message.slice(copiedTo);
}
