/**
 * Regular expressions from clients, in the common subset of RE2's syntax. A match takes time linear
 * in the text (Thompson's construction), where a RegExp could block a node for years.
 */

/** Bounds the work for each character, and the depth of the parser's recursion. */
const STATE_COUNT_MAX = 1000;
const PATTERN_LENGTH_MAX = 1000;
/** A quantifier, a group's start, a class, an escape, or any other character. */
const TOKEN =
  /(?:[*+?]|\{\d+(?:,\d*)?\})\??|\((?:\?:)?|\[(?:\\.|[^\\\]])+\]|\\(?:[pP]\{\w+\}|x\w\w|.)|./gsu;
const QUANTIFIER = /^(?:([*+?])|\{(\d+)(,?)(\d*)\})/;

/** Consumes a character, holds only at one end of the text, or just leads on. */
interface State {
  readonly character?: RegExp;
  readonly anchor?: string;
  readonly next: State[];
}

/** Builds the states of an expression in front of those that follow it. */
type Builder = (next: State) => State;

class Compiler {
  readonly #tokens: string[];
  #statesCount = 0;

  constructor(pattern: string) {
    if (pattern.length > PATTERN_LENGTH_MAX) throw new SyntaxError('it is too long');
    this.#tokens = (pattern.match(TOKEN) ?? []).toReversed();
  }

  compile(end: State): State {
    const build = this.#alternatives();
    if (this.#tokens.length > 0) throw new SyntaxError('a ) is unmatched');
    return build(end);
  }

  #state(state: State): State {
    this.#statesCount += 1;
    if (this.#statesCount > STATE_COUNT_MAX) throw new SyntaxError('it is too complex');
    return state;
  }

  #take(token: string): boolean {
    return this.#tokens.at(-1) === token && this.#tokens.pop() !== undefined;
  }

  #alternatives(): Builder {
    const sequences: Builder[][] = [];
    do {
      const parts: Builder[] = [];
      while (!['|', ')', undefined].includes(this.#tokens.at(-1))) parts.push(this.#repeated());
      sequences.push(parts);
    } while (this.#take('|'));
    return (next) =>
      this.#state({
        next: sequences.map((parts) => parts.reduceRight((rest, part) => part(rest), next)),
      });
  }

  #repeated(): Builder {
    const atom = this.#atom();
    const bounds = boundsOf(this.#tokens.at(-1) ?? '');
    if (bounds === null) return atom;
    this.#tokens.pop();
    const [min, max] = bounds;
    return (next) => {
      let first = next;
      if (max === Infinity) {
        first = this.#state({ next: [next] });
        first.next.push(atom(first));
      } else {
        for (let count = min; count < max; count += 1) {
          first = this.#state({ next: [atom(first), next] });
        }
      }
      for (let count = 0; count < min; count += 1) first = atom(first);
      return first;
    };
  }

  #atom(): Builder {
    const token = this.#tokens.pop() ?? '';
    if (token === '^' || token === '$')
      return (next) => this.#state({ anchor: token, next: [next] });
    if (token.startsWith('(')) {
      const group = this.#alternatives();
      if (!this.#take(')')) throw new SyntaxError('a ( is unmatched');
      return group;
    }
    const character = characterOf(token);
    return (next) => this.#state({ character, next: [next] });
  }
}

function boundsOf(token: string): readonly [number, number] | null {
  const [all, sign, low, comma, high] = QUANTIFIER.exec(token) ?? [];
  if (all === undefined) return null;
  if (sign !== undefined) return [sign === '+' ? 1 : 0, sign === '?' ? 1 : Infinity];
  const [min, max] = [Number(low), high === '' ? Infinity : Number(high)];
  if (max < min) throw new SyntaxError(`${token} is empty`);
  return [min, comma === '' ? min : max];
}

/** A RegExp for one character cannot backtrack. It rejects what is no such expression. */
function characterOf(token: string): RegExp {
  if (/^\\[bB]$|^\[.*\[:/s.test(token)) throw new SyntaxError(`${token} is not supported`);
  // RE2 allows any punctuation to be escaped, and these three not to be.
  const source = token.replace(
    /\\([^a-z\d])|^([{}\]])$/gisu,
    (_, escaped?: string, bare?: string) =>
      `\\u{${(escaped ?? bare ?? '').codePointAt(0)?.toString(16) ?? ''}}`,
  );
  return new RegExp(source, 'u');
}

/** Adds the states that are reached without a character. A Set's loop visits what it gains. */
function close(states: Set<State>, anchors: string): Set<State> {
  for (const { character, anchor = '', next } of states) {
    if (character === undefined && anchors.includes(anchor))
      for (const each of next) states.add(each);
  }
  return states;
}

/**
 * Compiles a pattern. It has no flags, word boundaries, named groups or POSIX classes.
 * @returns whether a whole text matches.
 * @throws {SyntaxError} when the pattern is invalid, unsupported or too large.
 */
export function linearRegex(pattern: string): (text: string) => boolean {
  const end: State = { next: [] };
  const start = new Compiler(pattern).compile(end);
  return (text) => {
    let states = close(new Set([start]), '^');
    for (const each of text) {
      const reached = [...states].filter(({ character }) => character?.test(each));
      if (reached.length === 0) return false;
      states = close(new Set(reached.flatMap(({ next }) => next)), '');
    }
    return close(states, text === '' ? '^$' : '$').has(end);
  };
}
