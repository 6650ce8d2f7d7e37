/** What the frozen canonical form leaves out, although it changes how records are read. */
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt';
import type { DescriptorProto } from '@bufbuild/protobuf/wkt';
import type { Literal, OptionStatement } from './syntax/optionParser.ts';
import type { ProtoFile } from './symbols.ts';

/**
 * Lists the indexes by which records name messages, if a map's or a group's hidden message may take
 * a place among them. Otherwise, the canonical form has their order.
 */
export function printIndexes({ proto, declarations }: ProtoFile): string {
  const groups = new Set<DescriptorProto>();
  const siblings = [proto.messageType];
  for (const each of declarations.values()) {
    if (each.kind === 'message') siblings.push(each.proto.nestedType);
    if (each.kind === 'field' && each.proto.type === Type.GROUP && each.type?.kind === 'message')
      groups.add(each.type.proto);
  }
  const isMapEntry = ({ options }: DescriptorProto): boolean => options?.mapEntry === true;
  return siblings
    .filter((list) => list.length > 1 && list.some((each) => isMapEntry(each) || groups.has(each)))
    .flatMap((list) =>
      list.flatMap((each, at) =>
        isMapEntry(each) ? [] : `${declarations.get(each)?.fullName}=${at}`,
      ),
    )
    .sort()
    .join();
}

/** Prints an option that no import declares, whatever the order of its fields. */
export function printUndeclared(place: string, { name, value }: OptionStatement): string {
  const parts = name.map(({ text }) => text.replace(/^\./, ''));
  return JSON.stringify([place, parts, outline(value)]);
}

function outline(literal: Literal): unknown {
  if (literal.kind === 'string') return [...literal.bytes];
  if (literal.kind !== 'message') return `${literal.isNegative ? '-' : ''}${literal.text}`;
  const byName = Map.groupBy(literal.fields, ({ name }) => name.text);
  return [...byName.keys()]
    .sort()
    .map((name) => [name, byName.get(name)?.map(({ value }) => outline(value))]);
}
