/** Turns a schema and the references that it imports into linked files. */
import * as wkt from '@bufbuild/protobuf/wkt';
import type { FileDescriptorProto } from '@bufbuild/protobuf/wkt';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { REFERENCE_COUNT_MAX, SCHEMA_BYTES_MAX } from '../../base/schemas/limits.ts';
import type { SchemaSource } from '../format.ts';
import { BUILT_IN_TEXTS } from './builtInTexts.ts';
import { decodeDescriptor, findDifference, isDescriptor } from './descriptorInput.ts';
import { excerpt, invalid, isInvalid } from './errors.ts';
import type { Tolerate } from './errors.ts';
import { linkFile } from './linker.ts';
import { interpretOptions } from './options/interpreter.ts';
import { printFile } from './printer.ts';
import { createSymbolTable, declareFile } from './symbols.ts';
import type { ProtoFile } from './symbols.ts';
import { parseFile } from './syntax/fileParser.ts';
import { Tokenizer } from './syntax/tokenizer.ts';
import type { TokenBudget } from './syntax/tokenizer.ts';
import { validateFile } from './validation.ts';

export interface Compilation {
  /** As submitted, or printed from a descriptor. */
  readonly text: string;
  readonly file: ProtoFile;
  /** Each comes after those that it imports. */
  readonly imports: readonly ProtoFile[];
  /** The file's options that no import declares, printed. */
  readonly undeclared: readonly string[];
}

/** A schema has no file name, but a descriptor needs one. */
const FILE_NAME = 'default';

const WELL_KNOWN_FILES = new Map(
  [
    wkt.file_google_protobuf_any,
    wkt.file_google_protobuf_api,
    wkt.file_google_protobuf_compiler_plugin,
    wkt.file_google_protobuf_cpp_features,
    wkt.file_google_protobuf_descriptor,
    wkt.file_google_protobuf_duration,
    wkt.file_google_protobuf_empty,
    wkt.file_google_protobuf_field_mask,
    wkt.file_google_protobuf_go_features,
    wkt.file_google_protobuf_java_features,
    wkt.file_google_protobuf_source_context,
    wkt.file_google_protobuf_struct,
    wkt.file_google_protobuf_timestamp,
    wkt.file_google_protobuf_type,
    wkt.file_google_protobuf_wrappers,
  ].map(({ proto }) => [proto.name, proto]),
);

export const IGNORE: Tolerate = () => undefined;
const REJECT: Tolerate = (problem) => {
  throw invalid(problem);
};

/** @throws {WalrusError} INVALID_SCHEMA */
export function compile(source: SchemaSource): Compilation {
  try {
    return compileSource(source);
  } catch (error) {
    throw isInvalid(error) ? invalid(`Invalid Protobuf schema. ${error.message}`) : error;
  }
}

function compileSource({ text, references, isLenient }: SchemaSource): Compilation {
  if (text.trim() === '') throw invalid('The schema is empty');
  checkSize(text, 'The schema');
  if (references.length > REFERENCE_COUNT_MAX)
    throw invalid(`The schema has more than ${REFERENCE_COUNT_MAX} references`);
  const tolerate = isLenient ? IGNORE : REJECT;
  const texts = new Map(BUILT_IN_TEXTS);
  for (const reference of references) texts.set(reference.name, reference.text);
  if (!isDescriptor(text)) return new Compiler(texts).compileSchema(text, tolerate);

  // The descriptor's text is what gets stored, so the rules are checked on that.
  const first = new Compiler(texts);
  const submitted = first.link(decodeDescriptor(text));
  const printed = printFile(submitted, 'faithful', tolerate);
  checkSize(printed, 'As text, the schema');
  const compilation = compilePrinted(new Compiler(texts, first), printed, tolerate);
  const difference = findDifference(submitted, compilation.file);
  if (difference !== undefined)
    throw invalid(`${difference} of the descriptor cannot be written as a .proto file`);
  return compilation;
}

function checkSize(text: string, subject: string): void {
  const sizeBytes = encodeUtf8(text).length;
  if (sizeBytes > SCHEMA_BYTES_MAX)
    throw invalid(`${subject} has ${sizeBytes} bytes; the limit is ${SCHEMA_BYTES_MAX}`);
}

/** The client has never seen this text, so an error quotes the line instead of its number. */
function compilePrinted(compiler: Compiler, text: string, tolerate: Tolerate): Compilation {
  try {
    return compiler.compileSchema(text, tolerate);
  } catch (error) {
    if (!isInvalid(error)) throw error;
    const quoteLine = (_: string, line: string): string =>
      `In ${excerpt(text.split('\n')[Number(line) - 1]?.trim() ?? '')}`;
    throw invalid(error.message.replace(/^Line (\d+), column \d+/, quoteLine));
  }
}

class Compiler {
  readonly #texts: ReadonlyMap<string, string>;
  readonly #compiled: ReadonlyMap<string, FileDescriptorProto>;
  readonly #table = createSymbolTable();
  readonly #budget: TokenBudget;
  readonly #loaded = new Map<string, ProtoFile>();
  /** The chain of imports that are being loaded. After an error, the last one has the fault. */
  readonly #loading: string[] = [];

  /** @param previous - Its imports are reused, and still count against the budget. */
  constructor(texts: ReadonlyMap<string, string>, previous?: Compiler) {
    this.#texts = texts;
    this.#compiled = new Map(previous?.imports.map(({ proto }) => [proto.name, proto]));
    this.#budget = previous === undefined ? { tokenCount: 0, characterCount: 0 } : previous.#budget;
  }

  get imports(): ProtoFile[] {
    return [...this.#loaded.values()];
  }

  compileSchema(text: string, tolerate: Tolerate): Compilation {
    return { text, ...this.#compileText(FILE_NAME, text, tolerate), imports: this.imports };
  }

  /** Loads the file's imports, and resolves its names. */
  link(proto: FileDescriptorProto): ProtoFile {
    const names = new Set<string>();
    const imports = [...proto.dependency, ...proto.optionDependency].map((name) => {
      if (names.has(name)) throw invalid(`${excerpt(name)} is imported twice`);
      names.add(name);
      return this.#loaded.get(name) ?? this.#load(name);
    });
    const file = declareFile(this.#table, proto, imports);
    linkFile(file);
    return file;
  }

  #compileText(
    name: string,
    text: string,
    tolerate: Tolerate,
  ): Pick<Compilation, 'file' | 'undeclared'> {
    const parsed = parseFile(new Tokenizer(text, this.#budget), tolerate);
    parsed.file.name = name;
    const file = this.link(parsed.file);
    const undeclared = interpretOptions(file, parsed, tolerate);
    validateFile(file, tolerate);
    return { file, undeclared };
  }

  #load(name: string): ProtoFile {
    if (this.#loading.includes(name)) throw invalid(`The import of ${excerpt(name)} is cyclic`);
    const source = this.#compiled.get(name) ?? this.#texts.get(name) ?? WELL_KNOWN_FILES.get(name);
    if (source === undefined) {
      throw invalid(
        `The import ${excerpt(name)} has no reference; register that file, and add a reference with this name`,
      );
    }
    this.#loading.push(name);
    try {
      // References are stored schemas, which may have been imported with faults.
      const file =
        typeof source === 'string'
          ? this.#compileText(name, source, IGNORE).file
          : this.link(source);
      this.#loading.pop();
      this.#loaded.set(name, file);
      return file;
    } catch (error) {
      if (!isInvalid(error) || this.#loading.at(-1) !== name) throw error;
      throw invalid(`In the import ${excerpt(name)}: ${error.message}`);
    }
  }
}
