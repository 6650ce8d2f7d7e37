/** Settings of topics and limits of users, as programs write them and as requests carry them. */
import { checkOptions } from '../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../base/arguments.ts';
import { UNLIMITED, whyNotSet } from '../../base/configs/namedNumbers.ts';
import type { NumberChanges, NumberKind, NumberKinds } from '../../base/configs/namedNumbers.ts';
import { ALL_BYTE_UNITS, ALL_TIME_UNITS, readQuantity } from '../../base/text/quantity.ts';

const WORD = 'unlimited';

type Value = number | typeof WORD | null;
type Options = Readonly<Record<string, Value | undefined>>;

export interface NumbersCall {
  /** For messages: `alterUserQuotas()`. */
  readonly call: string;
  readonly kinds: NumberKinds;
  /** null takes a number back to its default. */
  readonly mayBeNull: boolean;
}

/** @throws {WalrusError} INVALID_CONFIG */
export function numbersToSend<Name extends string>(
  { call, kinds, mayBeNull }: NumbersCall,
  given: { readonly [N in Name]?: Value },
): NumberChanges<Name> {
  const entries = Object.entries(kinds).map(
    ([name, kind]) => [name, kindOf(name, kind, mayBeNull)] as const,
  );
  const [main = ''] = Object.keys(kinds);
  const options: OptionsOf<Options> = { call, main, kinds: Object.fromEntries(entries) };
  const numbers = Object.entries(checkOptions(options, given as Options)).map(([name, value]) => [
    name,
    value === WORD ? UNLIMITED : value,
  ]);
  return Object.fromEntries(numbers) as NumberChanges<Name>;
}

/** A number of a response, as programs read it. */
export function numberOf(value: number): number | typeof WORD {
  return value === UNLIMITED ? WORD : value;
}

function kindOf(name: string, kind: NumberKind, mayBeNull: boolean): Kind {
  const { unit, min, max, mayBeUnlimited } = kind;
  const words = [...(mayBeUnlimited ? [`"${WORD}"`] : []), ...(mayBeNull ? ['null'] : [])];
  const units = unit === 'ms' ? ALL_TIME_UNITS : ALL_BYTE_UNITS;
  const isRight = (value: unknown): value is number =>
    typeof value === 'number' && whyNotSet({ [name]: kind }, name, value) === null;
  const what = unit === 'count' ? 'a whole number' : `a whole number of ${unit}`;
  return {
    wanted: [`${what} from ${min} to ${max}`, ...words].join(' or '),
    accepts: (value) =>
      isRight(value) || (value === WORD && mayBeUnlimited) || (value === null && mayBeNull),
    suggest: (value) => {
      if (value === Infinity && mayBeUnlimited) return `"${WORD}"`;
      const meant = typeof value === 'string' ? readQuantity(value, units) : undefined;
      return isRight(meant) ? String(meant) : undefined;
    },
  };
}
