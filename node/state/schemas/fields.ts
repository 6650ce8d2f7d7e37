/** The registry's records and commands (ADR 0540). The state machine never parses a schema. */
import {
  KEPT_BYTES,
  added,
  bool,
  choice,
  hex,
  list,
  nullable,
  struct,
  text,
  u32,
  variants,
} from '../../../base/binary/fields.ts';
import type { ValueOf } from '../../../base/binary/fields.ts';
import { LOG_INDEX } from '../codec/fields.ts';
import { LEVEL_10_VERSION } from '../codec/snapshotVersions.ts';

const COMPATIBILITY = choice(
  {
    NONE: 1,
    BACKWARD: 2,
    BACKWARD_TRANSITIVE: 3,
    FORWARD: 4,
    FORWARD_TRANSITIVE: 5,
    FULL: 6,
    FULL_TRANSITIVE: 7,
  },
  'a compatibility level',
);
const MODE = choice({ READWRITE: 1, READONLY: 2, READONLY_OVERRIDE: 3, IMPORT: 4 }, 'a mode');
const POLICY = choice({ STRICT: 1, LENIENT: 2 }, 'a compatibility policy');

const CONTENT_FIELDS = {
  format: choice({ AVRO: 1, PROTOBUF: 2, JSON: 3 }, 'a schema type'),
  /** Equal for two spellings of a schema. */
  fingerprint: hex(16),
  guid: hex(16),
  references: list(struct({ name: text, subject: text, version: u32 })),
  /** The text and the metadata, compressed. */
  packed: KEPT_BYTES,
};
const CONTENT = struct(CONTENT_FIELDS);
export type SchemaContent = ValueOf<typeof CONTENT>;

/** `owner` is the user or team whose share it counts against; '' for an administrator. */
export const STORED_SCHEMA = struct({ id: u32, owner: text, ...CONTENT_FIELDS });
export type StoredSchema = ValueOf<typeof STORED_SCHEMA>;

const VERSION = struct({ version: u32, id: u32, isDeleted: bool });
export type StoredVersion = ValueOf<typeof VERSION>;

/** The subject '' has the global settings. Any other is removed once it is empty. */
export const SUBJECT = struct({
  name: text,
  owner: text,
  changedAt: LOG_INDEX,
  compatibility: nullable(COMPATIBILITY),
  mode: nullable(MODE),
  /** In ascending order. */
  versions: list(VERSION),
  policy: added(LEVEL_10_VERSION, POLICY),
});
export type Subject = ValueOf<typeof SUBJECT>;

const CHANGE = variants(
  {
    /** Appends a version. The schema gets the next id, unless its fingerprint has one. */
    Register: { content: CONTENT },
    /** Stores a version under a given number and id, or sets `isDeleted` if it is there. */
    Import: { version: u32, id: u32, isDeleted: bool, content: CONTENT },
    /** Without a version, it deletes all of them. */
    Delete: { version: nullable(u32), isPermanent: bool },
    SetCompatibility: { compatibility: nullable(COMPATIBILITY) },
    SetMode: { mode: nullable(MODE) },
    SetPolicy: { policy: nullable(POLICY) },
    /** As Register, but it shares only the id of a schema that also has the same text. */
    RegisterText: { content: CONTENT },
  },
  'a change of a subject',
);
export type SubjectChange = ValueOf<typeof CHANGE>;
export type Registration = Extract<SubjectChange, { readonly type: 'Register' | 'RegisterText' }>;

export const SCHEMA_COMMAND_FIELDS = {
  AlterSubject: struct({ subject: text, owner: text, readAt: LOG_INDEX, change: CHANGE }),
  ReserveSchemaIds: struct({ nextId: u32 }),
  MoveSchemaIds: struct({ fromId: u32, nextId: u32 }),
};
