import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { encodeRequest, readResponse } from '../../../protocol/kafka/clientFrames.ts';
import { encodeResponse } from '../../../protocol/kafka/frames.ts';
import { fetch } from '../../../protocol/kafka/messages/fetch.ts';
import { produce } from '../../../protocol/kafka/messages/produce.ts';
import { AddressRewriter } from './addressRewriter.ts';
import { LENGTH_BYTES } from './frames.ts';

const nodeEndpoints = [{ nodeId: 2, host: 'walrus-1.walrus', port: 9091, rack: 'a' }];
const LOCAL = [{ nodeId: 2, host: 'localhost', port: 9002, rack: 'a' }];

/** Passes a request and its response through a rewriter, and returns what the client reads. */
async function exchange(request: Uint8Array, response: Uint8Array[]): Promise<Buffer> {
  const rewriter = new AddressRewriter((id) =>
    Promise.resolve({ host: 'localhost', port: 9000 + id }),
  );
  await rewriter.requests(Readable.from([Buffer.from(request)])).next();
  const parts = [];
  for await (const part of rewriter.responses(Readable.from([Buffer.concat(response)])))
    parts.push(part);
  return Buffer.concat(parts).subarray(LENGTH_BYTES);
}

test('rewrites the new leader in a Produce response', async () => {
  const header = { version: 10, correlationId: 1 };
  const frame = await exchange(
    encodeRequest(produce, header, { acks: -1 }),
    encodeResponse(produce, header, { nodeEndpoints }),
  );
  expect(readResponse(produce, 10, frame).response.nodeEndpoints).toEqual(LOCAL);
});

test('rewrites the new leader in a Fetch response, and keeps the other fields', async () => {
  const header = { version: 16, correlationId: 1 };
  const partitions = [
    { records: Buffer.from('abc') },
    { currentLeader: { leaderId: 2, leaderEpoch: 7 } },
  ];
  const responses = [{ partitions }];
  const frame = await exchange(
    encodeRequest(fetch, header, {}),
    encodeResponse(fetch, header, { responses, nodeEndpoints }),
  );
  const expected = encodeResponse(fetch, header, { responses, nodeEndpoints: LOCAL });
  expect(frame).toEqual(Buffer.concat(expected).subarray(LENGTH_BYTES));
});

test('does not track a Produce request with acks=0', async () => {
  const header = { version: 10, correlationId: 1 };
  const response = encodeResponse(produce, header, { nodeEndpoints });
  const frame = await exchange(encodeRequest(produce, header, { acks: 0 }), response);
  expect(frame).toEqual(Buffer.concat(response).subarray(LENGTH_BYTES));
});
