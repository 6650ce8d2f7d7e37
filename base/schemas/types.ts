/** The vocabulary of the schema registry (docs/schemas.md). It is that of Confluent's REST API. */

export const SCHEMA_TYPES = ['AVRO', 'PROTOBUF', 'JSON'] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;
export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number];
export const DEFAULT_COMPATIBILITY: CompatibilityLevel = 'BACKWARD';

/** In IMPORT, new versions must bring their ids. READONLY_OVERRIDE outranks a subject's mode. */
/** LENIENT assumes that a JSON object has no property that its schema does not declare. */
export const COMPATIBILITY_POLICIES = ['STRICT', 'LENIENT'] as const;
export type CompatibilityPolicy = (typeof COMPATIBILITY_POLICIES)[number];

export const REGISTRY_MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const;
export type RegistryMode = (typeof REGISTRY_MODES)[number];

/** Another registered schema that a schema uses. */
/** A schema that another one uses under this name, and that need not be registered. */
export interface NamedText {
  readonly name: string;
  readonly text: string;
}

export interface SchemaReference {
  /** What the schema calls it: Avro's full name, Protobuf's import path, or a `$ref`. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** Annotations that clients attach to a schema. They are part of its identity. */
export interface SchemaMetadata {
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  readonly sensitive?: readonly string[];
}

/** A schema in a request or a response. */
export interface SchemaDefinition {
  /** For Protobuf, a request may also have a FileDescriptorProto in base64. */
  readonly schema: string;
  /** Default: AVRO. */
  readonly schemaType?: SchemaType;
  readonly references?: readonly SchemaReference[];
  readonly metadata?: SchemaMetadata;
}

/** A version of a subject. */
export interface SchemaVersion extends SchemaDefinition {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** A UUID. Older registries have none. */
  readonly guid?: string;
  /** Whether it is soft-deleted. */
  readonly deleted?: boolean;
}

/** A request to the REST API, whatever carries it. */
export interface RegistryRequest {
  readonly method: string;
  /** The path and the query, percent-encoded. */
  readonly url: string;
  /** JSON, or empty. */
  readonly body: string;
}

export interface RegistryResponse {
  readonly status: number;
  /** JSON, except from the routes that end with `/schema`. An error is `{error_code, message}`. */
  readonly body: string;
}
