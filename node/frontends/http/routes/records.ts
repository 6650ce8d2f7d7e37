/** Reading, searching and tailing records. */
import { WalrusError, isWalrusError } from '../../../../base/errors.ts';
import { PAGE, RECORD } from '../../../../protocol/http/records.ts';
import type { HttpRecord, Page } from '../../../../protocol/http/records.ts';
import {
  boolean,
  checked,
  count,
  integer,
  oneOf,
  optional,
  string,
} from '../../../../protocol/http/schema.ts';
import type { ValuesOf } from '../../../../protocol/http/schema.ts';
import type { Call } from '../call.ts';
import { TOPIC_NAME } from '../names.ts';
import { bytesOf } from '../records/data.ts';
import { POSITION } from '../records/position.ts';
import { TopicReader } from '../records/topicReader.ts';
import type { ReadRequest } from '../records/topicReader.ts';
import { BYTES, route, streamRoute } from '../route.ts';
import type { StreamEvent } from '../route.ts';

const LIMIT_MAX = 5000;
const SEARCH_LENGTH_MAX = 250;
const WAIT_MS_MAX = 30_000;
/** An idle tail sends an empty page this often, so that both ends notice a dead connection. */
const IDLE_MS = 5000;
/** The pause of a tail that has caught up, in which records gather. */
const GATHER_MS = 20;
const RETRY_MS = 500;
/** How often a tail retries in a row, as during a failover. */
const RETRY_COUNT_MAX = 20;

const READ = {
  topic: TOPIC_NAME,
  partition: optional(count, 'Default: all.'),
  from: optional(POSITION),
  cursor: optional(string, 'From the previous page. It takes precedence over `from`.'),
  limit: optional(integer(1, LIMIT_MAX), 'The most records in a page. Default: 100.'),
  search: optional(
    checked((text) =>
      text.length > SEARCH_LENGTH_MAX ? `it is longer than ${SEARCH_LENGTH_MAX} characters` : null,
    ),
    'Only records that contain this text. A header also matches as `name=value`, and a whole number as 8 bytes.',
  ),
  ignoreCase: optional(boolean, 'Searches in any case. Default: false.'),
  in: optional(oneOf('key', 'value', 'headers'), 'Where to search. Default: everywhere.'),
  orEncoded: optional(
    boolean,
    'With `search`: also returns, whole, each record that has a schema id there, for the caller to decode.',
  ),
  truncate: optional(count, 'Cuts each key and value to this many bytes, for previews.'),
};
const ONE_RECORD = { topic: TOPIC_NAME, partition: count, offset: count };

export const RECORD_ROUTES = {
  readRecords: route({
    method: 'GET',
    path: '/topics/{topic}/records',
    summary: 'Reads or searches one page of records, by default from the earliest.',
    movesRecords: true,
    params: {
      ...READ,
      before: optional(
        string,
        'The `previous` of a page. The read ends there, and `from=-N` counts back from there.',
      ),
      waitMs: optional(
        integer(0, WAIT_MS_MAX),
        'How long to wait at the end of the topic. Default: 0.',
      ),
    },
    response: PAGE,
    handle: async (call, params) => {
      const { waitMs = 0 } = params;
      if (waitMs > 0) call.countAs('waiting');
      const reader = await TopicReader.open(call, params);
      const page = await reader.next(waitMs);
      if (page.remaining > 0) return page;
      const held = await reader.describeHeld();
      return { ...page, remaining: await reader.countHeldBack(), ...(held && { held }) };
    },
  }),
  tailRecords: streamRoute({
    method: 'GET',
    path: '/topics/{topic}/tail',
    summary: 'Streams pages of records as server-sent events, by default from the latest.',
    params: READ,
    event: PAGE,
    stream: (call, params) =>
      tail(call, {
        from: 'latest',
        ...params,
        cursor: call.lastEventId ?? params.cursor,
      }),
  }),
  readRecord: route({
    method: 'GET',
    path: '/topics/{topic}/partitions/{partition}/records/{offset}',
    summary: 'Reads one record.',
    movesRecords: true,
    params: ONE_RECORD,
    response: RECORD,
    handle: readOne,
  }),
  readValue: route({
    method: 'GET',
    path: '/topics/{topic}/partitions/{partition}/records/{offset}/value',
    summary: 'Downloads the bytes of one value. A tombstone has none.',
    movesRecords: true,
    params: ONE_RECORD,
    response: BYTES,
    handle: async (call, params) =>
      bytesOf((await readOne(call, params)).value) ?? new Uint8Array(0),
  }),
};

async function readOne(
  call: Call,
  { topic, partition, offset }: ValuesOf<typeof ONE_RECORD>,
): Promise<HttpRecord> {
  const reader = await TopicReader.open(call, { topic, partition, from: String(offset), limit: 1 });
  const [record] = (await reader.next(0)).records;
  if (record?.offset === offset) return record;
  throw new WalrusError(
    'OFFSET_OUT_OF_RANGE',
    `There is no record at offset ${offset} of ${topic}/${partition}`,
  );
}

async function* tail(call: Call, request: ReadRequest): AsyncGenerator<StreamEvent<Page>> {
  const reader = await TopicReader.open(call, request);
  // The first page comes at once, so that the client has an id to resume from.
  for (let page = await reader.next(0); ; page = await nextWithRetries(call, reader)) {
    yield { id: page.cursor, data: page };
    await call.pause(page.remaining === 0 || page.scanned === 0 ? GATHER_MS : 0);
  }
}

async function nextWithRetries(call: Call, reader: TopicReader): Promise<Page> {
  for (let retries = 0; ; retries += 1) {
    call.checkOpen();
    try {
      return await reader.next(IDLE_MS);
    } catch (error) {
      if (!isWalrusError(error) || retries === RETRY_COUNT_MAX) throw error;
      // Retention may have overtaken the fetch, and the next page skips what is gone.
      if (!error.retriable && error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
    }
    await call.pause(RETRY_MS);
  }
}
