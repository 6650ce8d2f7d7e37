/**
 * What the registry needs from a schema language. A format is pure and synchronous. It never
 * fetches anything, and never runs a part of a schema as code.
 */
import type { CompatibilityPolicy, SchemaType } from '../base/schemas/types.ts';

/** A referenced schema, as `ParsedSchema.text` has it. */
export interface NamedSchema {
  readonly name: string;
  readonly text: string;
}

export interface SchemaSource {
  readonly text: string;
  /** Including the references of references. Each comes after those that it uses. */
  readonly references: readonly NamedSchema[];
  /**
   * For a schema that is stored, or comes from another registry: accepts faults that do not change
   * how records are read, such as an invalid default.
   */
  readonly isLenient: boolean;
}

export interface ParsedSchema {
  /** What is stored and served: the submitted text, or the printed form of a descriptor. */
  readonly text: string;
  /**
   * Equal for two spellings of one schema, and different for anything that a client can observe,
   * such as a default. It excludes the references' content. Stored fingerprints freeze it.
   */
  readonly canonicalForm: string;
  /** Options that no import declares, which the canonical form lacks. */
  readonly undeclared?: string;
  /** The indexes of messages, where the canonical form does not tell them. */
  readonly indexes?: string;
}

/** Why a reader cannot read what a writer wrote. */
export interface Incompatibility {
  /** Such as `Order.customer.name` or `#/properties/name`. */
  readonly path: string;
  /** In terms of "the new schema" and "the old schema", without a period. */
  readonly problem: string;
  /** A change of the new schema that makes it compatible, in the imperative, without a period. */
  readonly remedy: string;
}

/** `backward`: the new schema reads the old one's records. `forward`: the reverse. */
export type Direction = 'backward' | 'forward';

export interface SchemaFormat<Parsed extends ParsedSchema = ParsedSchema> {
  readonly type: SchemaType;
  /** @throws {WalrusError} INVALID_SCHEMA, which names the place and the cause. */
  parse(source: SchemaSource): Parsed;
  /** Returns at most INCOMPATIBILITY_COUNT_MAX. @param policy - Only JSON Schema has a choice. */
  findIncompatibilities(
    newSchema: Parsed,
    oldSchema: Parsed,
    direction: Direction,
    policy?: CompatibilityPolicy,
  ): Incompatibility[];
  /** Returns what `format=serialized` serves, if that differs from the text. */
  serialize?(schema: Parsed): string;
}
