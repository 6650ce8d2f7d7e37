/**
 * Regular expressions from clients, in RE2's syntax as on Kafka. A match takes time linear in the
 * text (Thompson's construction), where a RegExp could block a node for years.
 */

/** Bounds the work for each character, and the depth of the parser's recursion. */
const STATE_COUNT_MAX = 1000;
const PATTERN_LENGTH_MAX = 1000;
const TOKEN = new RegExp(
  [
    /(?:[*+?]|\{\d+(?:,\d*)?\})\??/, // a quantifier
    /\((?:\?(?:P?<\w+>|[imsU]*(?:-[imsU]+)?[:)]))?/, // a group's start, or flags
    /\[\^?\]?(?:\[:[a-z]+:\]|\\.|(?!\[:[a-z]+:\])[^\\\]])*\]/, // a class
    /\\Q.*?(?:\\E|$)/, // quoted text, as from Java's Pattern.quote
    /\\(?:[pP](?:\{\w+\}|\w)|x\w\w|.)/, // an escape
    /./,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gsu',
);
const QUANTIFIER = /^(?:([*+?])|\{(\d+)(,?)(\d*)\})/;

const POSIX_CLASSES = new Map(
  Object.entries({
    alnum: '0-9A-Za-z',
    alpha: 'A-Za-z',
    ascii: '\0-\x7f',
    blank: '\t ',
    cntrl: '\0-\x1f\x7f',
    digit: '0-9',
    graph: '!-~',
    lower: 'a-z',
    print: ' -~',
    punct: '!-/:-@[-`{-~',
    space: '\t-\r ',
    upper: 'A-Z',
    word: '0-9A-Z_a-z',
    xdigit: '0-9A-Fa-f',
  }),
);

/** Tests the place between two characters. Beyond the text, they are empty. */
type Anchor = (before: string, after: string) => boolean;

/** Consumes a character, holds only at some places, or just leads on. */
interface State {
  readonly character?: RegExp;
  readonly anchor?: Anchor;
  readonly next: State[];
}

/** Builds the states of an expression in front of those that follow it. */
type Builder = (next: State) => State;

class Compiler {
  readonly #tokens: string[];
  #statesCount = 0;
  #flags: readonly string[] = [];

  constructor(pattern: string) {
    if (pattern.length > PATTERN_LENGTH_MAX) throw new SyntaxError('it is too long');
    this.#tokens = (pattern.match(TOKEN) ?? []).flatMap(unquoted).toReversed();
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
    if (token.startsWith('(')) return this.#group(token);
    const anchor = anchorOf(token, this.#flags.includes('m'));
    if (anchor !== undefined) return (next) => this.#state({ anchor, next: [next] });
    const character = characterOf(token, this.#flags);
    return (next) => this.#state({ character, next: [next] });
  }

  /** Flags without a group of their own last to the end of the enclosing one. */
  #group(token: string): Builder {
    const outer = this.#flags;
    const [, on = '', off = ''] = /^\(\?(\w*)-?(\w*)[:)]/.exec(token) ?? [];
    this.#flags = ['i', 'm', 's'].filter(
      (flag) => (outer.includes(flag) || on.includes(flag)) && !off.includes(flag),
    );
    if (token.endsWith(')')) {
      if (QUANTIFIER.test(this.#tokens.at(-1) ?? '')) throw new SyntaxError(`${token} is repeated`);
      return (next) => next;
    }
    const group = this.#alternatives();
    if (!this.#take(')')) throw new SyntaxError('a ( is unmatched');
    this.#flags = outer;
    return group;
  }
}

function unquoted(token: string): string[] {
  if (!token.startsWith('\\Q')) return [token];
  return Array.from(token.slice(2).replace(/\\E$/, ''), (each) =>
    /\w/.test(each) ? each : `\\${each}`,
  );
}

function anchorOf(token: string, isMultiline: boolean): Anchor | undefined {
  const edges = isMultiline && token.length === 1 ? ['', '\n'] : [''];
  if (['^', '\\A'].includes(token)) return (before) => edges.includes(before);
  if (['$', '\\z'].includes(token)) return (_, after) => edges.includes(after);
  if (!['\\b', '\\B'].includes(token)) return undefined;
  return (before, after) => (/\w/.test(before) === /\w/.test(after)) === (token === '\\B');
}

function boundsOf(token: string): readonly [number, number] | null {
  const [all, sign, low, comma, high] = QUANTIFIER.exec(token) ?? [];
  if (all === undefined) return null;
  if (sign !== undefined) return [sign === '+' ? 1 : 0, sign === '?' ? 1 : Infinity];
  const min = Number(low);
  const max = high === '' ? Infinity : Number(high);
  if (max < min) throw new SyntaxError(`${token} is empty`);
  return [min, comma === '' ? min : max];
}

/** A RegExp for one character cannot backtrack. It rejects what is no such expression. */
function characterOf(token: string, flags: readonly string[]): RegExp {
  const source = token
    // RE2 lets any punctuation be escaped, and needs no escape where it can only be text.
    .replace(
      /\\[^a-z\d]|^[{}\]]$|(?<=^\[\^?)\]|(?<=(?<!\\)\\[dsw]|:\])-/gisu,
      (text) => `\\u{${text.codePointAt(text.length > 1 ? 1 : 0)?.toString(16) ?? ''}}`,
    )
    .replace(/(\\p)(\w)/gi, '$1{$2}')
    .replace(/(?!^)\[:([\w^]+):\]/g, (text, name: string) => {
      const ranges = POSIX_CLASSES.get(name);
      if (ranges === undefined) throw new SyntaxError(`${text} is not supported`);
      return ranges;
    });
  return new RegExp(source, `u${flags.join('')}`);
}

/** Adds the states that are reached without a character. A Set's loop visits what it gains. */
function close(reached: readonly State[], before: string, after = ''): Set<State> {
  const states = new Set(reached);
  for (const { character, anchor, next } of states) {
    if (character === undefined && anchor?.(before, after) !== false)
      for (const each of next) states.add(each);
  }
  return states;
}

/**
 * Compiles a pattern.
 * @returns whether a whole text matches.
 * @throws {SyntaxError} when the pattern is invalid, unsupported or too large.
 */
export function linearRegex(pattern: string): (text: string) => boolean {
  const end: State = { next: [] };
  const start = new Compiler(pattern).compile(end);
  return (text) => {
    const characters = Array.from(text);
    let states = close([start], '', characters[0]);
    for (const [at, each] of characters.entries()) {
      const reached = [...states].filter(({ character }) => character?.test(each));
      if (reached.length === 0) return false;
      states = close(
        reached.flatMap(({ next }) => next),
        each,
        characters[at + 1],
      );
    }
    return states.has(end);
  };
}
