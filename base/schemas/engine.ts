/** The work on schemas that needs a parser. A node does it in a thread (ADR 0540). */
import type { CompatibilityPolicy, SchemaMetadata, SchemaReference, SchemaType } from './types.ts';

/** What is stored of a schema in compressed form. */
export interface SchemaText {
  readonly schema: string;
  readonly metadata?: SchemaMetadata;
}

/** A stored schema, or the text of one that a check treats as stored. */
export type PackedReference = { readonly name: string } & (
  | { readonly packed: Uint8Array }
  | { readonly text: string }
);

export interface PackedSchema {
  readonly format: SchemaType;
  readonly packed: Uint8Array;
  /** Including the references of references. Each comes after those that it uses. */
  readonly closure: readonly PackedReference[];
}

export interface Submission extends SchemaText, Omit<PackedSchema, 'packed'> {
  /** The direct ones. Their fingerprints make their content a part of the schema's identity. */
  readonly references: readonly (SchemaReference & { readonly fingerprint: string })[];
  readonly isLenient: boolean;
}

export interface Comparison {
  readonly candidate: PackedSchema;
  /** The newest first. */
  readonly earlier: readonly (PackedSchema & { readonly version: number })[];
  readonly directions: readonly ('backward' | 'forward')[];
  readonly policy: CompatibilityPolicy;
}

/** The digits of a fingerprint that the indexes of Protobuf messages do not change. */
export const CONTENT_DIGIT_COUNT = 24;

/** Each fingerprint has 32 hexadecimal digits. */
export interface Analysis {
  readonly fingerprint: string;
  /** Version 1, which lacks Protobuf's undeclared options and indexes. Most schemas have none. */
  readonly firstFingerprint: string;
  /** Differs for each spelling. */
  readonly textHash: string;
  /** Whether it was printed from a descriptor. */
  readonly isPrinted: boolean;
  readonly packed: Uint8Array;
}

/** Each throws a WalrusError with INVALID_SCHEMA. */
export interface SchemaJobs {
  analyze(submission: Submission): Analysis;
  /** Returns a sentence for each incompatibility with the newest version that has any. */
  compare(comparison: Comparison): string[];
  serialize(schema: PackedSchema): string;
}

export interface SchemaEngine {
  /** Runs one job. The caller waits for its end before it starts the next. */
  run<Name extends keyof SchemaJobs>(
    name: Name,
    input: Parameters<SchemaJobs[Name]>[0],
  ): Promise<ReturnType<SchemaJobs[Name]>>;
  unpack(packed: Uint8Array): SchemaText;
}
