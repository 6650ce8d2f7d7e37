/** Gives a parsed file its options and defaults, once its types are known. */
import { fromBinary } from '@bufbuild/protobuf';
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt';
import { attempt, excerpt, invalid } from '../errors.ts';
import type { Tolerate } from '../errors.ts';
import { isRepeated, oneofIndex } from '../features.ts';
import { FIELD_NUMBER_MAX } from '../limits.ts';
import { findByFullName, lookUp } from '../linker.ts';
import { describe } from '../symbols.ts';
import type { Field, MessageType, ProtoFile, Scope } from '../symbols.ts';
import { printUndeclared } from '../distinctions.ts';
import type { OptionOwner, ParsedFile } from '../syntax/context.ts';
import { setsOption } from '../syntax/optionParser.ts';
import type { Literal, MessageLiteral, NamePart, OptionStatement } from '../syntax/optionParser.ts';
import { encodeUtf8 } from '../syntax/strings.ts';
import { setDefault } from './defaults.ts';
import { optionsSchema, optionsType } from './optionTypes.ts';
import { readScalar } from './scalars.ts';
import { addValue, encodeMessage, openMessage } from './values.ts';
import type { MessageValue } from './values.ts';

const CONFLUENT_OPTION = /^\.?confluent\.(file|message|field|enum|enum_value)_meta$/;

/** Where an option is written. */
interface Place {
  readonly file: ProtoFile;
  /** Where the search for an extension's name begins. */
  readonly scope: Scope;
  readonly description: string;
}

/** A message that is being filled. */
interface Target {
  readonly type: MessageType;
  readonly value: MessageValue;
}

/** @returns the custom options that were left out, printed. */
export function interpretOptions(
  file: ProtoFile,
  parsed: ParsedFile,
  tolerate: Tolerate,
): string[] {
  const undeclared: string[] = [];
  const owners = [...listOwners(file, parsed)];
  // Standard options, such as `packed`, determine how the file's own custom options are encoded.
  for (const { owner, place, statements } of owners) {
    const standard = statements.filter(({ name }) => !name.some((part) => part.isExtension));
    if (standard.length > 0) setOptions(owner, standard, place, tolerate);
  }
  for (const { owner, place, statements } of owners) {
    if (!statements.some(({ name }) => name.some((part) => part.isExtension))) continue;
    for (const each of setOptions(owner, statements, place, tolerate))
      if (each.name[0]?.isExtension) undeclared.push(printUndeclared(place.description, each));
  }
  for (const [proto, literal] of parsed.defaults) {
    const field = file.declarations.get(proto);
    if (field?.kind === 'field')
      attempt(`${describe(field)}, default`, tolerate, () => setDefault(field, literal));
  }
  return undeclared;
}

function* listOwners(
  file: ProtoFile,
  { options }: ParsedFile,
): Generator<{ owner: OptionOwner; place: Place; statements: readonly OptionStatement[] }> {
  const place = { file, scope: file.package, description: 'The file' };
  yield { owner: file.proto, place, statements: options.get(file.proto) ?? [] };
  for (const declaration of file.declarations.values()) {
    const ranges = declaration.kind === 'message' ? declaration.proto.extensionRange : [];
    for (const owner of [declaration.proto, ...ranges]) {
      const statements = options.get(owner);
      if (statements === undefined) continue;
      const description = describe(declaration);
      yield { owner, place: { file, scope: declaration.parent, description }, statements };
    }
  }
}

function printName({ name }: OptionStatement): string {
  return excerpt(name.map(({ text, isExtension }) => (isExtension ? `(${text})` : text)).join('.'));
}

/** @returns the statements that were left out. */
function setOptions(
  owner: OptionOwner,
  statements: readonly OptionStatement[],
  place: Place,
  tolerate: Tolerate,
): OptionStatement[] {
  const root: Target = { type: optionsType(owner), value: new Map() };
  const leftOut: OptionStatement[] = [];
  for (const statement of statements) {
    const leaveOut: Tolerate = (problem) => {
      if (!isImplicit(statement, place)) tolerate(problem);
      leftOut.push(statement);
    };
    attempt(`${place.description}, option ${printName(statement)}`, leaveOut, () =>
      applyStatement(root, statement, place),
    );
  }
  const bytes = encodeMessage(root.value);
  if (bytes.length > 0) Object.assign(owner, { options: fromBinary(optionsSchema(owner), bytes) });
  return leftOut;
}

/** Kafka Connect's converter uses Confluent's options without importing them. */
function isImplicit({ name: [first] }: OptionStatement, { file, scope }: Place): boolean {
  if (first?.isExtension !== true || !CONFLUENT_OPTION.test(first.text)) return false;
  return lookUp(file, scope, first.text) === undefined;
}

function applyStatement(root: Target, statement: OptionStatement, place: Place): void {
  if (setsOption(statement, 'uninterpreted_option')) throw invalid('this name is reserved');
  if (setsOption(statement, 'features') && place.file.proto.syntax !== 'editions')
    throw invalid('only editions have features');
  let target = root;
  for (const [index, part] of statement.name.entries()) {
    const field = findField(target.type, part, place);
    if (index === statement.name.length - 1) {
      assign(target, field, statement.value, { ...place, isTextFormat: false });
    } else if (field.type?.kind === 'message' && !isRepeated(field)) {
      target = { type: field.type, value: openMessage(target.value, field) };
    } else {
      throw invalid(`${field.fullName} is not a singular message`);
    }
  }
}

/** Numbers are validated after the options, but one that cannot be encoded must fail before. */
function findField(type: MessageType, name: NamePart, place: Place): Field {
  const field = resolveField(type, name, place);
  const { number } = field.proto;
  if (number > FIELD_NUMBER_MAX || (type.fields.get(number) ?? field) !== field)
    throw invalid(`${field.fullName} cannot have the number ${number} in ${type.fullName}`);
  return field;
}

function resolveField(type: MessageType, { text, isExtension }: NamePart, place: Place): Field {
  if (isExtension) {
    const found = lookUp(place.file, place.scope, text);
    if (found?.kind !== 'field')
      throw invalid(`${excerpt(text)} is unknown; import the file that declares it`);
    if (found.extendee?.fullName === type.fullName) return found;
    throw invalid(`${found.fullName} does not extend ${type.fullName}`);
  }
  const found = type.members.get(text);
  // The text format calls a group by the name of its message.
  const field = found?.kind === 'message' ? type.members.get(text.toLowerCase()) : found;
  if (field?.kind === 'field' && field.extendee === undefined) return field;
  throw invalid(`${type.fullName} has no field ${excerpt(text)}`);
}

function assign(
  { value }: Target,
  field: Field,
  literal: Literal,
  place: Place & { readonly isTextFormat: boolean },
): void {
  if (!isRepeated(field) && value.has(field)) throw invalid(`${field.proto.name} is already set`);
  if (field.type?.kind !== 'message')
    addValue(value, field, readScalar(field, literal, place.isTextFormat));
  else if (literal.kind === 'message')
    addValue(value, field, readMessage(field.type, literal, place));
  else throw invalid(`${field.proto.name} is a message, so its value needs braces`);
}

function readMessage(type: MessageType, literal: MessageLiteral, place: Place): MessageValue {
  const target: Target = { type, value: new Map() };
  const inner = { ...place, isTextFormat: true };
  const usedOneofs = new Set<number | undefined>();
  for (const { name, value } of literal.fields) {
    if (name.text.includes('/')) {
      packAny(target, name.text, value, place);
      continue;
    }
    // The printer writes full names here, which an inner scope must not hide.
    const isFullName = name.isExtension && findByFullName(place.file, name.text)?.kind === 'field';
    const field = findField(type, isFullName ? { ...name, text: `.${name.text}` } : name, place);
    assign(target, field, value, inner);
    const oneof = oneofIndex(field);
    if (oneof !== undefined && usedOneofs.has(oneof))
      throw invalid(`another member of the oneof of ${field.proto.name} is already set`);
    usedOneofs.add(oneof);
  }
  return target.value;
}

/** Interprets `[type.googleapis.com/shop.Order] { ... }`. */
function packAny({ type, value }: Target, url: string, literal: Literal, place: Place): void {
  const urlField = type.fields.get(1);
  const bytesField = type.fields.get(2);
  const isAny = type.fullName === 'google.protobuf.Any';
  if (!isAny || urlField?.proto.type !== Type.STRING || bytesField?.proto.type !== Type.BYTES)
    throw invalid(`only google.protobuf.Any takes a type URL, not ${type.fullName}`);
  const packed = lookUp(place.file, place.scope, `.${url.slice(url.indexOf('/') + 1)}`);
  if (packed?.kind !== 'message' || literal.kind !== 'message')
    throw invalid(`${excerpt(url)} must name a known message, and have a value in braces`);
  addValue(value, urlField, encodeUtf8(url));
  addValue(value, bytesField, encodeMessage(readMessage(packed, literal, place)));
}
