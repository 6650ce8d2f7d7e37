/**
 * Reads the names in an X.509 certificate (RFC 5280). The subject is formatted as by Java's
 * `X500Principal.getName`, because that is the text in Kafka's ACLs and mapping rules.
 */
import { decodeUtf8, toHex } from '../binary/bytes.ts';
import { WalrusError } from '../errors.ts';

export interface CertificateNames {
  /** RFC 2253, such as `CN=shop,O=Acme`. */
  readonly subject: string;
  /** Unescaped. */
  readonly commonNames: readonly string[];
  /** Of the subject alternative names. */
  readonly uris: readonly string[];
}

/** A value in DER. */
interface Element {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly encoded: Uint8Array;
}

interface Attribute {
  readonly id: string;
  readonly value: Element;
}

const TAG = { utf8: 0x0c, bmp: 0x1e, uri: 0x86, version: 0xa0, extensions: 0xa3 } as const;
/** PrintableString, T61String, IA5String and GeneralString. */
const LATIN1_TAGS: readonly number[] = [0x13, 0x14, 0x16, 0x1b];
/** After the serial number, the algorithm, the issuer and the validity. */
const SUBJECT_INDEX = 4;
const OBJECT_ID_BYTES_MAX = 64;
const COMMON_NAME = '2.5.4.3';
const ALTERNATIVE_NAME = '2.5.29.17';
/** Other attributes, including e-mail addresses, are written as `OID=#HEX`. */
const KEYWORDS: Readonly<Record<string, string>> = {
  [COMMON_NAME]: 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};
const ATTRIBUTE = String.raw`(?:${Object.values(KEYWORDS).join('|')}|[\d.]+)=(?:\\.|[^\\,+])*`;
const SUBJECT = new RegExp(`^${ATTRIBUTE}(?:[,+]${ATTRIBUTE})*$`);

/** Whether a subject has the keywords and separators that `subjectOf` writes. */
export function isFormattedSubject(name: string): boolean {
  return SUBJECT.test(name);
}

/** @throws {WalrusError} MALFORMED */
export function certificateNamesOf(der: Uint8Array): CertificateNames {
  const [signed] = childrenOf(elementsOf(der)[0]);
  const fields = childrenOf(signed).filter(({ tag }) => tag !== TAG.version);
  const subject = present(fields[SUBJECT_INDEX]);
  const extensions = fields.find(({ tag }) => tag === TAG.extensions);
  return {
    subject: subjectOf(subject.encoded),
    commonNames: attributesOf(subject)
      .flat()
      .flatMap(({ id, value }) => (id === COMMON_NAME ? (textOf(value) ?? '') : [])),
    uris: extensions === undefined ? [] : urisOf(extensions),
  };
}

/** Formats a distinguished name. @throws {WalrusError} MALFORMED */
export function subjectOf(der: Uint8Array): string {
  return attributesOf(present(elementsOf(der)[0]))
    .map((set) => set.map(showAttribute).join('+'))
    .reverse()
    .join(',');
}

function attributesOf(name: Element): Attribute[][] {
  return childrenOf(name).map((set) =>
    childrenOf(set)
      .map(childrenOf)
      .map(([id, value]) => ({ id: objectIdOf(present(id)), value: present(value) })),
  );
}

function showAttribute({ id, value }: Attribute): string {
  const keyword = KEYWORDS[id];
  const text = keyword === undefined ? null : textOf(value);
  return `${keyword ?? id}=${text === null ? `#${toHex(value.encoded)}` : escaped(text)}`;
}

function escaped(text: string): string {
  return text
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(/^[ \r]+|(?<![ \r])[ \r]+$/g, (blanks) => blanks.replace(/./gs, '\\$&'));
}

function textOf({ tag, content }: Element): string | null {
  if (tag === TAG.utf8) return decodeUtf8(content);
  if (LATIN1_TAGS.includes(tag)) return latin1Of(content);
  if (tag !== TAG.bmp) return null;
  if (content.length % 2 !== 0) throw malformed();
  return toHex(content).replace(/.{4}/g, (unit) => String.fromCharCode(Number.parseInt(unit, 16)));
}

function latin1Of(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
}

function urisOf(extensions: Element): string[] {
  return childrenOf(childrenOf(extensions)[0])
    .map(childrenOf)
    .filter(([id]) => objectIdOf(present(id)) === ALTERNATIVE_NAME)
    .flatMap((extension) => childrenOf(childrenOf(extension.at(-1))[0]))
    .flatMap(({ tag, content }) => (tag === TAG.uri ? latin1Of(content) : []));
}

function objectIdOf({ content }: Element): string {
  if (content.length > OBJECT_ID_BYTES_MAX) throw malformed();
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of content) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    arcs.push(arc);
    arc = 0n;
  }
  // The first number holds two arcs (X.690, section 8.19.4).
  const first = present(arcs.shift());
  const root = first < 80n ? first / 40n : 2n;
  return [root, first - 40n * root, ...arcs].join('.');
}

function childrenOf(element: Element | undefined): Element[] {
  return elementsOf(present(element).content);
}

function elementsOf(bytes: Uint8Array): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const tag = present(bytes[at]);
    const size = present(bytes[at + 1]);
    const isLong = size >= 0x80;
    const start = at + 2 + (isLong ? size - 0x80 : 0);
    const length = isLong
      ? bytes.subarray(at + 2, start).reduce((sum, byte) => 256 * sum + byte, 0)
      : size;
    const end = start + length;
    if (size === 0x80 || end > bytes.length) throw malformed();
    elements.push({ tag, content: bytes.subarray(start, end), encoded: bytes.subarray(at, end) });
    at = end;
  }
  return elements;
}

function present<T>(value: T | undefined): T {
  if (value === undefined) throw malformed();
  return value;
}

function malformed(): WalrusError {
  return new WalrusError('MALFORMED', 'its names are not valid DER');
}
