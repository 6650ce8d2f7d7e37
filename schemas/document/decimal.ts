/** Exact JSON numbers. A double cannot tell 9007199254740993 from 9007199254740992. */

/** These two bound the cost of arithmetic. A double's exponents end at 308 and -324. */
const LENGTH_MAX = 1000;
const EXPONENT_MAX = 1000;
/** A number that would need more zeros is printed with an exponent. */
const PRINTED_ZEROS_MAX = 20;

const SYNTAX = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/** The value `coefficient * 10 ** exponent`. The coefficient has no trailing zeros. */
export class Decimal {
  /** Whether it was written without a fraction and an exponent. */
  readonly isIntegerLiteral: boolean;
  readonly #coefficient: bigint;
  readonly #exponent: number;

  private constructor(digits: string, exponent: number, isIntegerLiteral: boolean) {
    const significant = digits.replace(/(?<=[1-9])0+$/, '');
    this.#coefficient = BigInt(significant);
    this.#exponent = this.#coefficient === 0n ? 0 : exponent + digits.length - significant.length;
    this.isIntegerLiteral = isIntegerLiteral;
  }

  /** Returns null if the text is not a number, or is too long or too large. */
  static parse(text: string): Decimal | null {
    const match = text.length > LENGTH_MAX ? null : SYNTAX.exec(text);
    if (match === null) return null;
    const [, sign = '', whole = '', fraction = '', exponent = ''] = match;
    if (Math.abs(Number(exponent)) > EXPONENT_MAX) return null;
    const isIntegerLiteral = fraction === '' && exponent === '';
    return new Decimal(
      sign + whole + fraction,
      Number(exponent) - fraction.length,
      isIntegerLiteral,
    );
  }

  static of(integer: bigint | number): Decimal {
    return new Decimal(String(BigInt(integer)), 0, true);
  }

  get isInteger(): boolean {
    return this.#exponent >= 0;
  }

  /** Without leading and trailing zeros, but at least 1. */
  get digitCount(): number {
    return String(this.#coefficient).replace('-', '').length;
  }

  /** Returns -1, 0 or 1 if this number is less than, equal to or greater than the other. */
  compare(other: Decimal): number {
    const [left, right] = this.#alignWith(other);
    return Number(left > right) - Number(left < right);
  }

  /** @param divisor - Not zero. */
  isMultipleOf(divisor: Decimal): boolean {
    const [left, right] = this.#alignWith(divisor);
    return left % right === 0n;
  }

  /** Rounds down. */
  floor(): bigint {
    const [value, unit] = this.#alignWith(Decimal.of(1));
    return value / unit - (value % unit < 0n ? 1n : 0n);
  }

  toNumber(): number {
    return Number(this.toString());
  }

  /** Equal numbers get the same text. Stored fingerprints depend on it. */
  toString(): string {
    const sign = this.#coefficient < 0n ? '-' : '';
    const digits = String(this.#coefficient).slice(sign.length);
    const exponent = this.#exponent;
    if (exponent > PRINTED_ZEROS_MAX || -exponent - digits.length > PRINTED_ZEROS_MAX)
      return `${sign}${digits}e${exponent}`;
    if (exponent >= 0) return sign + digits + '0'.repeat(exponent);
    const padded = digits.padStart(1 - exponent, '0');
    return `${sign}${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
  }

  /** Returns both numbers as integers, scaled by the same power of ten. */
  #alignWith(other: Decimal): [bigint, bigint] {
    const shift = this.#exponent - other.#exponent;
    const scale = 10n ** BigInt(Math.abs(shift));
    return shift >= 0
      ? [this.#coefficient * scale, other.#coefficient]
      : [this.#coefficient, other.#coefficient * scale];
  }
}
