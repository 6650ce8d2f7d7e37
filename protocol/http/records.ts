/** Records and their schemas in the HTTP API. */
import { isFields, newRecordFields } from '../../base/cluster/recordFields.ts';
import { TIMESTAMP_MS_MAX } from '../recordBatchBuilder.ts';
import { FAILURE } from './common.ts';
import {
  about,
  advising,
  anything,
  boolean,
  converting,
  count,
  dictionary,
  either,
  integer,
  list,
  nullable,
  number,
  object,
  oneOf,
  optional,
  string,
} from './schema.ts';
import type { ValueOf } from './schema.ts';

export const HEADER_COUNT_MAX = 1000;

const DATA = about(
  nullable(either(string, object({ base64: string }))),
  'A string if the bytes are UTF-8 text, otherwise base64.',
);
export type Data = ValueOf<typeof DATA>;

export const RECORD_FIELDS = {
  partition: count,
  offset: count,
  timestampMs: number,
  key: DATA,
  value: DATA,
  headers: list(object({ key: string, value: DATA })),
  sizeBytes: about(count, 'Of the whole key, value and headers.'),
};
export const RECORD = object({
  ...RECORD_FIELDS,
  isTruncated: optional(boolean, 'Present if `truncate` has cut something.'),
});
export type HttpRecord = ValueOf<typeof RECORD>;

export const PAGE = object({
  records: about(list(RECORD), 'In offset order within each partition.'),
  cursor: about(string, 'Continues after this page.'),
  previous: optional(string, 'For `before`. The first page has it if there are earlier offsets.'),
  scanned: about(count, 'How many offsets this page covers, matching or not.'),
  skipped: optional(count, 'How many offsets before this page were deleted before they were read.'),
  remaining: about(count, 'How many offsets follow. 0 at the end of the topic.'),
  held: optional(
    list(object({ partition: count, offset: count, transactionalIds: list(string) })),
    'Where open transactions end the read for now, and those of them that the caller may see.',
  ),
});
export type Page = ValueOf<typeof PAGE>;

const NEW_DATA = about(
  advising(
    nullable(either(string, object({ base64: optional(string), json: optional(anything) }))),
    'give a string, or wrap other JSON as {"json": ...}',
  ),
  'Text, `{"base64": ...}`, `{"json": ...}` or null.',
);
export type NewData = ValueOf<typeof NEW_DATA>;

const NEW_HEADERS = either(
  list(object({ key: string, value: NEW_DATA }), HEADER_COUNT_MAX),
  dictionary(NEW_DATA, HEADER_COUNT_MAX),
);
export type NewHeaders = ValueOf<typeof NEW_HEADERS>;

export const JOB_TIME = {
  runAtMs: optional(count, 'When a scheduled queue runs the job, up to a year ahead.'),
  delayMs: optional(count, 'The same, counted from now.'),
};

const NEW_FIELDS = object({
  key: optional(NEW_DATA),
  value: NEW_DATA,
  headers: optional(NEW_HEADERS),
  partition: optional(count, 'Default: by the key, as in Kafka; without a key, any.'),
  timestampMs: optional(integer(0, TIMESTAMP_MS_MAX), 'Default: now.'),
  ...JOB_TIME,
});

export const NEW_RECORD = converting(
  about(NEW_FIELDS, 'Also takes a record as this API or `walrus consume --json` returns it.'),
  (value) => (isFields(value) ? newRecordFields(value) : value),
);

export const PRODUCED = object({
  results: about(
    list(object({ partition: count, offset: optional(count), error: optional(FAILURE) })),
    'An offset or an error for each record, in order.',
  ),
});
export type Produced = ValueOf<typeof PRODUCED>;

export const REGISTERED_SCHEMA = object({
  type: oneOf('AVRO', 'PROTOBUF', 'JSON'),
  schema: string,
  references: about(
    list(string),
    'The schemas that it refers to, directly or not. Each comes after those that it uses.',
  ),
  referenceNames: about(list(string), 'The name of each reference, such as its import path.'),
});
export type RegisteredSchema = ValueOf<typeof REGISTERED_SCHEMA>;

const LATEST_SCHEMA = nullable(object({ id: count, schema: REGISTERED_SCHEMA }));
export const TOPIC_SCHEMAS = object({ key: LATEST_SCHEMA, value: LATEST_SCHEMA });
export type TopicSchemas = ValueOf<typeof TOPIC_SCHEMAS>;
