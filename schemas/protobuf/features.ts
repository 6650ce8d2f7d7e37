/** How a field behaves, whether its syntax or an edition's features determine that. */
import { isFieldSet } from '@bufbuild/protobuf';
import {
  FeatureSet_EnumType,
  FeatureSet_FieldPresence as Presence,
  FeatureSet_MessageEncoding,
  FeatureSet_RepeatedFieldEncoding,
  FieldDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  FieldOptionsSchema,
} from '@bufbuild/protobuf/wkt';
import type { FeatureSet } from '@bufbuild/protobuf/wkt';
import type { Declaration, Definition, EnumType, Field } from './symbols.ts';

type Feature =
  | 'fieldPresence'
  | 'enumType'
  | 'repeatedFieldEncoding'
  | 'messageEncoding'
  | 'jsonFormat';

/** Returns the innermost setting, or undefined if the edition's default applies. */
export function findFeature<Name extends Feature>(
  declaration: Declaration,
  name: Name,
): FeatureSet[Name] | undefined {
  const sets: (FeatureSet | undefined)[] = [];
  for (let at: Definition = declaration; at.kind !== 'package'; at = at.parent)
    sets.push(at.proto.options?.features);
  sets.push(declaration.file.proto.options?.features);
  return sets.find((each) => each !== undefined && Object.hasOwn(each, name))?.[name];
}

export function isRepeated({ proto }: Field): boolean {
  return proto.label === Label.REPEATED;
}

export function isRequired(field: Field): boolean {
  if (field.proto.label !== Label.OPTIONAL) return field.proto.label === Label.REQUIRED;
  return findFeature(field, 'fieldPresence') === Presence.LEGACY_REQUIRED;
}

/** Returns undefined outside a oneof, and for the synthetic oneof of an `optional` field. */
export function oneofIndex({ proto }: Field): number | undefined {
  const isMember = isFieldSet(proto, FieldDescriptorProtoSchema.field.oneofIndex);
  return isMember && !proto.proto3Optional ? proto.oneofIndex : undefined;
}

/** Whether a zero is the same as no value. */
export function hasImplicitPresence(field: Field): boolean {
  const { proto, file, type, extendee } = field;
  if (isRepeated(field) || type?.kind === 'message' || extendee !== undefined) return false;
  if (proto.proto3Optional || oneofIndex(field) !== undefined) return false;
  return (
    file.proto.syntax === 'proto3' || findFeature(field, 'fieldPresence') === Presence.IMPLICIT
  );
}

/** Whether the type is a number, a bool or an enum. */
export function isPackable({ proto, type }: Field): boolean {
  return type?.kind !== 'message' && proto.type !== Type.STRING && proto.type !== Type.BYTES;
}

export function isPacked(field: Field): boolean {
  const { options } = field.proto;
  if (!isRepeated(field) || !isPackable(field)) return false;
  if (options !== undefined && isFieldSet(options, FieldOptionsSchema.field.packed))
    return options.packed;
  const encoding = findFeature(field, 'repeatedFieldEncoding');
  return !isProto2(field) && encoding !== FeatureSet_RepeatedFieldEncoding.EXPANDED;
}

export function isMapEntry(definition: Definition | undefined): boolean {
  return definition?.kind === 'message' && definition.proto.options?.mapEntry === true;
}

/** Whether tags enclose the message, as in a group, instead of a length preceding it. */
export function isDelimited(field: Field): boolean {
  if (field.proto.type !== Type.MESSAGE) return field.proto.type === Type.GROUP;
  if (isMapEntry(field.type) || isMapEntry(field.parent)) return false;
  return findFeature(field, 'messageEncoding') === FeatureSet_MessageEncoding.DELIMITED;
}

/** Whether its fields can hold numbers that it does not declare. */
export function isOpen(type: EnumType): boolean {
  return !isProto2(type) && findFeature(type, 'enumType') !== FeatureSet_EnumType.CLOSED;
}

export function isProto2({ file }: Declaration): boolean {
  return file.proto.syntax === '' || file.proto.syntax === 'proto2';
}
