/**
 * The rules of "Schema Resolution" in Avro's specification, as Java's `SchemaCompatibility` applies
 * them, and that a logical type keeps its meaning. Each call compares one level of two types, and
 * names the pairs of types below it.
 */
import type { Direction } from '../format.ts';
import { isNamed } from './types.ts';
import type { AvroType, EnumType, Field, NamedType, RecordType, UnionType } from './types.ts';

/** By a reader's type, the other types that it can read. */
const PROMOTIONS: Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

export type Mismatch =
  | { readonly kind: 'type' | 'branch'; readonly reader: AvroType; readonly writer: AvroType }
  | { readonly kind: 'name'; readonly reader: NamedType; readonly writer: NamedType }
  | { readonly kind: 'size'; readonly readerBytes: number; readonly writerBytes: number }
  | { readonly kind: 'meaning'; readonly reader: string; readonly writer: string }
  | { readonly kind: 'precision'; readonly readerDigits: number; readonly writerDigits: number }
  | { readonly kind: 'symbols'; readonly symbols: readonly string[] }
  | { readonly kind: 'missingField'; readonly field: string }
  | { readonly kind: 'ambiguousField'; readonly field: string; readonly matches: string[] };

export interface TypePair {
  readonly reader: AvroType;
  readonly writer: AvroType;
  /** What the pair adds to the path, such as `.name` or `[]`. */
  readonly step: string;
}

export interface Resolution {
  readonly mismatches: readonly Mismatch[];
  readonly pairs: readonly TypePair[];
  /** Whether one readable pair is enough. Otherwise, all must be readable. */
  readonly isChoice?: boolean;
}

/** Returns about how many fields, symbols or branches a comparison with this type looks at. */
export function countParts(type: AvroType): number {
  switch (type.kind) {
    case 'record':
      return [...type.fields.values()].reduce((sum, { aliases }) => sum + 1 + aliases.length, 1);
    case 'enum':
      return 1 + type.symbols.size;
    default:
      return 1;
  }
}

export function resolve(reader: AvroType, writer: AvroType, direction: Direction): Resolution {
  if (writer.kind === 'union') {
    const pairs = writer.branches.map((branch) => ({ reader, writer: branch, step: '' }));
    return { mismatches: [], pairs };
  }
  if (reader.kind === 'union') return chooseBranch(reader, writer);
  if (!isKindReadable(reader, writer))
    return { mismatches: [{ kind: 'type', reader, writer }], pairs: [] };
  const changed = compareMeanings(reader, writer, direction);
  if (changed !== null) return { mismatches: [changed], pairs: [] };
  if (isNamed(reader) && isNamed(writer)) return resolveNamed(reader, writer);
  if ('element' in reader && 'element' in writer) {
    const step = reader.kind === 'array' ? '[]' : '{}';
    return { mismatches: [], pairs: [{ reader: reader.element, writer: writer.element, step }] };
  }
  return { mismatches: [], pairs: [] };
}

function isKindReadable(reader: AvroType, writer: AvroType): boolean {
  return reader.kind === writer.kind || (PROMOTIONS[reader.kind]?.includes(writer.kind) ?? false);
}

/** A logical type may be added or removed, and a new schema may allow a decimal more digits. */
function compareMeanings(
  readerType: AvroType,
  writerType: AvroType,
  direction: Direction,
): Mismatch | null {
  const reader = 'meaning' in readerType ? readerType.meaning : undefined;
  const writer = 'meaning' in writerType ? writerType.meaning : undefined;
  if (reader === undefined || writer === undefined) return null;
  if (reader.name !== writer.name)
    return { kind: 'meaning', reader: reader.name, writer: writer.name };
  const { precision: readerDigits = Infinity } = reader;
  const { precision: writerDigits = 0 } = writer;
  const isNarrowed = direction === 'backward' && readerDigits < writerDigits;
  return isNarrowed ? { kind: 'precision', readerDigits, writerDigits } : null;
}

function chooseBranch(reader: UnionType, writer: AvroType): Resolution {
  const index = indexBranches(reader);
  const keys = isNamed(writer) ? branchKeys(writer, [writer.fullName]) : [''];
  const readable = keys
    .flatMap((key) => index.get(key) ?? [])
    .filter((branch) => isKindReadable(branch, writer));
  // A reader takes the branch of the same kind, or else the first that it can promote to.
  const sameKind = readable.filter(({ kind }) => kind === writer.kind);
  const taken = sameKind.length > 0 ? sameKind : readable.slice(0, 1);
  const pairs = taken.map((branch) => ({ reader: branch, writer, step: '' }));
  if (pairs.length > 0) return { mismatches: [], pairs, isChoice: true };
  return { mismatches: [{ kind: 'branch', reader, writer }], pairs };
}

function branchKeys({ kind, name }: NamedType, aliases: readonly string[]): string[] {
  return [`${kind} name ${name}`, ...aliases.map((alias) => `${kind} alias ${alias}`)];
}

/** Without an index, two unions of thousands of records would take quadratic time. */
const branchIndexes = new WeakMap<UnionType, Map<string, AvroType[]>>();

/** Returns the branches by their name and aliases. Those without a name have the empty key. */
function indexBranches(union: UnionType): ReadonlyMap<string, readonly AvroType[]> {
  const known = branchIndexes.get(union);
  if (known !== undefined) return known;
  const index = new Map<string, AvroType[]>();
  for (const branch of union.branches) {
    const keys = isNamed(branch) ? branchKeys(branch, [...branch.aliases]) : [''];
    for (const key of keys) {
      const branches = index.get(key) ?? [];
      branches.push(branch);
      index.set(key, branches);
    }
  }
  branchIndexes.set(union, index);
  return index;
}

function resolveNamed(reader: NamedType, writer: NamedType): Resolution {
  const { mismatches, pairs } = resolveContent(reader, writer);
  // Namespaces may differ.
  if (reader.name === writer.name || reader.aliases.has(writer.fullName))
    return { mismatches, pairs };
  return { mismatches: [{ kind: 'name', reader, writer }, ...mismatches], pairs };
}

function resolveContent(reader: NamedType, writer: NamedType): Resolution {
  if (reader.kind === 'record' && writer.kind === 'record') return resolveFields(reader, writer);
  if (reader.kind === 'enum' && writer.kind === 'enum') return resolveSymbols(reader, writer);
  if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.sizeBytes !== writer.sizeBytes) {
    const sizes = { readerBytes: reader.sizeBytes, writerBytes: writer.sizeBytes };
    return { mismatches: [{ kind: 'size', ...sizes }], pairs: [] };
  }
  return { mismatches: [], pairs: [] };
}

function resolveSymbols(reader: EnumType, writer: EnumType): Resolution {
  const symbols = [...writer.symbols].filter((symbol) => !reader.symbols.has(symbol));
  const isReadable = symbols.length === 0 || reader.hasDefault;
  return { mismatches: isReadable ? [] : [{ kind: 'symbols', symbols }], pairs: [] };
}

function resolveFields(reader: RecordType, writer: RecordType): Resolution {
  const mismatches: Mismatch[] = [];
  const pairs: TypePair[] = [];
  for (const field of reader.fields.values()) {
    const matches = findWriterFields(field, writer);
    const [match] = matches;
    if (matches.length > 1) {
      const names = matches.map(({ name }) => name);
      mismatches.push({ kind: 'ambiguousField', field: field.name, matches: names });
    } else if (match !== undefined) {
      pairs.push({ reader: field.type, writer: match.type, step: `.${field.name}` });
    } else if (field.default === undefined) {
      mismatches.push({ kind: 'missingField', field: field.name });
    }
  }
  return { mismatches, pairs };
}

function findWriterFields({ name, aliases }: Field, writer: RecordType): Field[] {
  return [...new Set([name, ...aliases])].flatMap((each) => writer.fields.get(each) ?? []);
}
