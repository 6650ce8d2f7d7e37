/**
 * Prints a linked file as text, with qualified names and sorted options.
 *
 * A record names its message by its index among its siblings, so both layouts keep the order of
 * the declared messages. A map or a group adds a hidden sibling at the place of its field:
 * - `faithful` puts each such field where its message gets the index that it has.
 * - `canonical` prints fields, then oneofs, then messages, as clients do that print text from
 *   generated code. Stored fingerprints freeze it, and distinctions.ts adds the indexes.
 */
import {
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  SymbolVisibility,
} from '@bufbuild/protobuf/wkt';
import type {
  DescriptorProto,
  EnumDescriptorProto,
  FieldDescriptorProto,
  FileDescriptorProto,
  ServiceDescriptorProto,
} from '@bufbuild/protobuf/wkt';
import { assert } from '../../base/assert.ts';
import { invalid } from './errors.ts';
import type { Tolerate } from './errors.ts';
import { isMapEntry, isProto2, isRepeated, oneofIndex } from './features.ts';
import { arrange } from './layout.ts';
import type { Layout, Statement } from './layout.ts';
import { FIELD_NUMBER_MAX, INT32_MAX, PRINTED_LENGTH_MAX } from './limits.ts';
import { defaultJsonName, isIdentifier, mapEntryName, scalarName } from './names.ts';
import { printDefault } from './options/defaults.ts';
import { OptionPrinter } from './options/optionPrinter.ts';
import type { Declaration, Element, Field, MessageType, ProtoFile, Scope } from './symbols.ts';
import type { OptionOwner } from './syntax/context.ts';
import { EDITIONS } from './syntax/fileParser.ts';
import { quote } from './syntax/strings.ts';

const VISIBILITY_PREFIXES: Readonly<Record<SymbolVisibility, string>> = {
  [SymbolVisibility.VISIBILITY_UNSET]: '',
  [SymbolVisibility.VISIBILITY_LOCAL]: 'local ',
  [SymbolVisibility.VISIBILITY_EXPORT]: 'export ',
};

/** @param tolerate - Is told of options that no import declares, which are left out. */
export function printFile(file: ProtoFile, layout: Layout, tolerate: Tolerate): string {
  return new Printer(file, layout, tolerate).print();
}

class Printer {
  readonly #file: ProtoFile;
  readonly #layout: Layout;
  readonly #options: OptionPrinter;
  #text = '';
  #indent = '';

  constructor(file: ProtoFile, layout: Layout, tolerate: Tolerate) {
    this.#file = file;
    this.#layout = layout;
    this.#options = new OptionPrinter(file, tolerate);
  }

  print(): string {
    const { proto, package: scope } = this.#file;
    this.#line(printSyntax(proto));
    if (proto.package !== '') this.#line(`package ${proto.package};`);
    const imports = printImports(proto);
    for (const line of this.#layout === 'canonical' ? imports.sort() : imports) this.#line(line);
    this.#optionStatements(proto, scope);
    this.#arrange([this.#extendStatements(proto.extension)], proto.messageType);
    for (const each of proto.enumType) this.#enum(each, scope);
    for (const service of proto.service) this.#service(service);
    return this.#text;
  }

  #line(line: string): void {
    this.#text += `${this.#indent}${line}\n`;
    if (this.#text.length > PRINTED_LENGTH_MAX) {
      throw invalid(
        `With qualified names, the schema has more than ${PRINTED_LENGTH_MAX} characters`,
      );
    }
  }

  #block(header: string, printBody: () => void): void {
    const outer = this.#indent;
    if (outer === '') this.#line('');
    this.#line(`${header} {`);
    this.#indent += '  ';
    printBody();
    this.#indent = outer;
    this.#line('}');
  }

  #find<Kind extends Declaration['kind']>(
    kind: Kind,
    proto: Element,
  ): Declaration & { kind: Kind } {
    const declaration = this.#file.declarations.get(proto);
    assert(declaration?.kind === kind, 'each element of a file is declared');
    return declaration as Declaration & { kind: Kind };
  }

  #optionStatements(owner: OptionOwner, scope: Scope): void {
    for (const option of this.#options.print(owner, scope)) this.#line(`option ${option};`);
  }

  #optionList(owner: OptionOwner, scope: Scope, leading: readonly string[] = []): string {
    const options = [...leading, ...this.#options.print(owner, scope)];
    return options.length === 0 ? '' : ` [${options.join(', ')}]`;
  }

  #arrange(lists: readonly Statement[][], messages: readonly DescriptorProto[]): void {
    const printMessage = (proto: DescriptorProto): void =>
      this.#block(`${VISIBILITY_PREFIXES[proto.visibility]}message ${proto.name}`, () =>
        this.#messageBody(this.#find('message', proto)),
      );
    for (const print of arrange(this.#layout, lists, messages, printMessage)) print();
  }

  #messageBody(message: MessageType): void {
    const { proto, parent } = message;
    const max = proto.options?.messageSetWireFormat === true ? INT32_MAX - 1 : FIELD_NUMBER_MAX;
    this.#optionStatements(proto, parent);
    const reserved = proto.reservedRange.map(({ start, end }) => printRange(start, end - 1, max));
    this.#reserved(reserved, proto.reservedName);
    for (const range of proto.extensionRange) {
      const options = this.#optionList(range, parent);
      this.#line(`extensions ${printRange(range.start, range.end - 1, max)}${options};`);
    }
    const lists = [this.#fieldStatements(message), this.#extendStatements(proto.extension)];
    this.#arrange(lists, proto.nestedType);
    for (const each of proto.enumType) this.#enum(each, message);
  }

  #reserved(ranges: readonly string[], names: readonly string[]): void {
    const isEditions = this.#file.proto.syntax === 'editions';
    const printed = names.map((name) => (isEditions && isIdentifier(name) ? name : quote(name)));
    if (ranges.length > 0) this.#line(`reserved ${ranges.join(', ')};`);
    if (names.length > 0) this.#line(`reserved ${printed.join(', ')};`);
  }

  #fieldStatements(message: MessageType): Statement[] {
    const fields = [...message.fields.values()];
    const maps = this.#findMaps(message);
    const groups = [...Map.groupBy(fields, (field) => oneofIndex(field) ?? field)];
    if (this.#layout === 'canonical')
      groups.sort(([a], [b]) => Number(typeof a === 'number') - Number(typeof b === 'number'));
    return groups.map(([key, members]) => {
      if (typeof key === 'number') return this.#oneofStatement(message, key, members);
      const entry = maps.get(key);
      if (entry === undefined)
        return { hidden: findGroups(members), print: () => this.#field(key) };
      return { hidden: [entry.proto], print: () => this.#map(key, entry) };
    });
  }

  /** Returns the fields that `map<K, V>` can express, with their entries. */
  #findMaps(message: MessageType): Map<Field, MessageType> {
    const indexes = new Map(message.proto.nestedType.map((proto, index) => [proto, index]));
    const maps = new Map<Field, MessageType>();
    let lastIndex = -1;
    for (const field of message.fields.values()) {
      const entry = field.type;
      if (entry?.kind !== 'message' || !this.#isPlainEntry(field, entry)) continue;
      const index = indexes.get(entry.proto) ?? -1;
      if (this.#layout === 'faithful' && index <= lastIndex) continue;
      lastIndex = index;
      maps.set(field, entry);
    }
    return maps;
  }

  #isPlainEntry(field: Field, entry: MessageType): boolean {
    if (!isMapEntry(entry) || !isRepeated(field) || entry.parent !== field.parent) return false;
    if (entry.proto.name !== mapEntryName(field.proto.name)) return false;
    const options = [entry.proto, ...entry.proto.field].flatMap((owner) =>
      this.#options.print(owner, entry),
    );
    return options.every((option) => /^(map_entry |features\.)/.test(option));
  }

  #oneofStatement(message: MessageType, index: number, members: readonly Field[]): Statement {
    const oneof = message.proto.oneofDecl[index];
    if (oneof === undefined) throw invalid(`Message ${message.fullName} has no oneof ${index}`);
    const print = (): void =>
      this.#block(`oneof ${oneof.name}`, () => {
        this.#optionStatements(oneof, message);
        for (const member of members) this.#field(member);
      });
    return { hidden: findGroups(members), print };
  }

  #extendStatements(extensions: readonly FieldDescriptorProto[]): Statement[] {
    const fields = extensions.map((proto) => this.#find('field', proto));
    return fields.map((field) => ({
      hidden: findGroups([field]),
      print: () => this.#block(`extend ${field.proto.extendee}`, () => this.#field(field)),
    }));
  }

  #field(field: Field): void {
    const label = printLabel(field);
    const group = findGroup(field);
    if (group === undefined) {
      this.#line(`${label}${printType(field.proto)} ${field.proto.name}${this.#fieldTail(field)};`);
    } else {
      const header = `${label}group ${group.proto.name}${this.#fieldTail(field)}`;
      this.#block(header, () => this.#messageBody(group));
    }
  }

  #map(field: Field, entry: MessageType): void {
    const types = entry.proto.field.map(printType).join(', ');
    this.#line(`map<${types}> ${field.proto.name}${this.#fieldTail(field)};`);
  }

  /** Returns ` = 1 [options]`. */
  #fieldTail(field: Field): string {
    const { proto } = field;
    const leading: string[] = [];
    const defaultValue = printDefault(field);
    if (defaultValue !== undefined) leading.push(`default = ${defaultValue}`);
    if (proto.jsonName !== defaultJsonName(proto.name))
      leading.push(`json_name = ${quote(proto.jsonName)}`);
    return ` = ${proto.number}${this.#optionList(proto, field.parent, leading)}`;
  }

  #enum(proto: EnumDescriptorProto, scope: Scope): void {
    this.#block(`${VISIBILITY_PREFIXES[proto.visibility]}enum ${proto.name}`, () => {
      this.#optionStatements(proto, scope);
      const ranges = proto.reservedRange.map(({ start, end }) => printRange(start, end, INT32_MAX));
      this.#reserved(ranges, proto.reservedName);
      for (const value of proto.value)
        this.#line(`${value.name} = ${value.number}${this.#optionList(value, scope)};`);
    });
  }

  #service(proto: ServiceDescriptorProto): void {
    const service = this.#find('service', proto);
    this.#block(`service ${proto.name}`, () => {
      this.#optionStatements(proto, service.parent);
      for (const method of proto.method) {
        const input = `${method.clientStreaming ? 'stream ' : ''}${method.inputType}`;
        const output = `${method.serverStreaming ? 'stream ' : ''}${method.outputType}`;
        const header = `rpc ${method.name}(${input}) returns (${output})`;
        const options = this.#options.print(method, service);
        if (options.length === 0) this.#line(`${header};`);
        else this.#block(header, () => options.forEach((each) => this.#line(`option ${each};`)));
      }
    });
  }
}

function printSyntax({ syntax, edition }: FileDescriptorProto): string {
  if (syntax !== 'editions') return `syntax = ${quote(syntax === '' ? 'proto2' : syntax)};`;
  const name = [...EDITIONS].find(([, each]) => each === edition)?.[0];
  return `edition = "${name ?? `number ${edition}`}";`;
}

function printImports(file: FileDescriptorProto): string[] {
  const modifiers = new Map<number, string>();
  for (const index of file.weakDependency) modifiers.set(index, 'weak ');
  for (const index of file.publicDependency) modifiers.set(index, 'public ');
  return [
    ...file.dependency.map((name, index) => `import ${modifiers.get(index) ?? ''}${quote(name)};`),
    ...file.optionDependency.map((name) => `import option ${quote(name)};`),
  ];
}

function printRange(first: number, last: number, max: number): string {
  return first === last ? String(first) : `${first} to ${last === max ? 'max' : last}`;
}

function printLabel(field: Field): string {
  const { label, proto3Optional } = field.proto;
  if (label === Label.REPEATED) return 'repeated ';
  if (label === Label.REQUIRED) return 'required ';
  return proto3Optional || (isProto2(field) && oneofIndex(field) === undefined) ? 'optional ' : '';
}

function printType({ type, typeName }: FieldDescriptorProto): string {
  return scalarName(type) ?? typeName;
}

/** Returns the message that a group field declares. */
function findGroup({ proto, type, parent, file }: Field): MessageType | undefined {
  if (proto.type !== Type.GROUP || type?.kind !== 'message') return undefined;
  const isSibling = type.parent === parent && type.file === file;
  return isSibling && type.proto.name.toLowerCase() === proto.name ? type : undefined;
}

function findGroups(fields: readonly Field[]): DescriptorProto[] {
  return fields.flatMap((field) => findGroup(field)?.proto ?? []);
}
