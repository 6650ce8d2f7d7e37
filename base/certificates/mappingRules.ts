/**
 * Kafka's `ssl.principal.mapping.rules` (KIP-371). The first rule that matches names the user.
 *
 * | rule                            | input                                 |
 * |---------------------------------|---------------------------------------|
 * | `DEFAULT`, `RULE:from/to/[LU]`  | the subject, as on Kafka              |
 * | `URI`, `URI:from/to/[LU]`       | the only URI name, such as SPIFFE's   |
 * | `CN`                            | the only common name                  |
 */
import { WalrusError } from '../errors.ts';
import { quoted } from '../text/quoting.ts';
import { groupsOf, translatePattern } from './javaPattern.ts';
import type { CertificateNames } from './names.ts';

export interface MappingRule {
  readonly input: 'subject' | 'uri' | 'commonName';
  /** Returns null if the rule does not match. */
  readonly apply: (input: string) => string | null;
}

const PART = String.raw`((?:\\.|[^\\/])*)`;
const RULE = new RegExp(
  String.raw`^(?:(DEFAULT|URI|CN)|(RULE|URI):${PART}/${PART}/([LU]?))\s*(?:,[\s,]*|$)`,
);
const INPUTS = { DEFAULT: 'subject', RULE: 'subject', URI: 'uri', CN: 'commonName' } as const;
const REFERENCE = /\\(.)|\$(?:(\d+)|\{(\w+)\})?/gsu;
/** Bounds the time that a pattern takes. */
const INPUT_LENGTH_MAX = 1024;

/** @throws {WalrusError} INVALID_CONFIG */
export function parseMappingRules(text: string): MappingRule[] {
  const rules: MappingRule[] = [];
  for (let rest = text.trim(); rest !== '';) {
    const match = RULE.exec(rest);
    if (match === null) {
      const forms =
        'DEFAULT, CN, URI, RULE:PATTERN/REPLACEMENT/[LU] or URI:PATTERN/REPLACEMENT/[LU]';
      throw new WalrusError('INVALID_CONFIG', `expected ${forms} at ${quoted(rest)}`);
    }
    const [whole, word, kind, pattern = '', replacement = '', letterCase = ''] = match;
    rules.push({
      input: INPUTS[(word ?? kind) as keyof typeof INPUTS],
      apply: word === undefined ? rewriter(pattern, replacement, letterCase) : (input) => input,
    });
    rest = rest.slice(whole.length);
  }
  return rules;
}

/** Returns the name from the first rule that matches, or null. */
export function mappedName(rules: readonly MappingRule[], names: CertificateNames): string | null {
  const inputs = { subject: [names.subject], uri: names.uris, commonName: names.commonNames };
  for (const rule of rules) {
    const [input = '', ...others] = inputs[rule.input];
    if (input === '' || others.length > 0) continue;
    if (input.length > INPUT_LENGTH_MAX || /[\p{Cc}\p{Zl}\p{Zp}]/u.test(input)) return null;
    const name = rule.apply(input);
    if (name !== null) return name;
  }
  return null;
}

/** As on Kafka, the pattern must match the whole input, and then every match is replaced. */
function rewriter(pattern: string, replacement: string, letterCase: string): MappingRule['apply'] {
  const source = translatePattern(pattern);
  const whole = new RegExp(`^(?:${source})$`, 'u');
  const each = new RegExp(source, 'gu');
  const template = translateReplacement(replacement, groupsOf(source));
  return (input) => {
    if (!whole.test(input)) return null;
    const name = input.replace(each, template);
    if (letterCase === '') return name;
    return letterCase === 'L' ? name.toLowerCase() : name.toUpperCase();
  };
}

function translateReplacement(
  replacement: string,
  { count, names }: ReturnType<typeof groupsOf>,
): string {
  return replacement.replace(
    REFERENCE,
    (whole, ...[literal, digits = '', name]: (string | undefined)[]) => {
      if (literal !== undefined) return literal === '$' ? '$$' : literal;
      if (name !== undefined && names.includes(name)) return `$<${name}>`;
      if (digits === '0') return '$&';
      // Digits beyond the longest valid number are literal.
      const number = [digits.slice(0, 2), digits.slice(0, 1)].find(
        (each) => /^[1-9]/.test(each) && Number(each) <= count,
      );
      if (number === undefined)
        throw new WalrusError('INVALID_CONFIG', `${whole} in a replacement names no group`);
      return `$${number.padStart(2, '0')}${digits.slice(number.length)}`;
    },
  );
}
