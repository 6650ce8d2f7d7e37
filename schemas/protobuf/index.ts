/**
 * Protobuf schemas, as text or as a FileDescriptorProto in base64. Both forms of one schema have
 * the same canonical form.
 *
 * Text goes through these steps (compiler.ts): parse (`syntax/`), declare its names (symbols.ts),
 * resolve those that it uses (linker.ts), interpret its options (`options/`), and validate. A
 * descriptor is printed first (printer.ts), so both forms meet the same rules.
 */
import { toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import type { ParsedSchema, SchemaFormat } from '../format.ts';
import { findIncompatibilities } from './compatibility.ts';
import { IGNORE, compile } from './compiler.ts';
import { printIndexes } from './distinctions.ts';
import { printFile } from './printer.ts';
import type { ProtoFile } from './symbols.ts';

export interface ProtobufSchema extends ParsedSchema {
  readonly file: ProtoFile;
}

export const PROTOBUF_FORMAT = {
  type: 'PROTOBUF',
  parse(source): ProtobufSchema {
    const { text, file, undeclared } = compile(source);
    return {
      text,
      file,
      canonicalForm: printFile(file, 'canonical', IGNORE),
      undeclared: undeclared.toSorted().join(),
      indexes: printIndexes(file),
    };
  },
  findIncompatibilities: (newSchema, oldSchema, direction) =>
    findIncompatibilities(newSchema.file, oldSchema.file, direction),
  serialize: ({ file }) =>
    Buffer.from(toBinary(FileDescriptorProtoSchema, file.proto)).toString('base64'),
} satisfies SchemaFormat<ProtobufSchema>;
