/**
 * Greedy Kafka clients, in a process of their own. All repeat the same requests and read into one
 * buffer, so their memory does not grow with their number. Each message gets the bytes done so far.
 */
import net from 'node:net';
import { KIB, MIB } from '../../base/units.ts';
import { encodeRequest, readResponse } from '../../protocol/kafka/clientFrames.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { BULK_BYTES, fetchOf, produceOf } from './requests.ts';

const { Fetch, Produce } = KAFKA_APIS;
const LENGTH_BYTES = 4;
/** Holds a whole response to a Produce. */
const HEAD_BYTES = 4 * KIB;

/** The program's argument, as JSON. */
export interface Crowd {
  readonly load: 'replay' | 'backfill';
  /** Each has a connection to every leader. */
  readonly clientCount: number;
  readonly topic: string;
  readonly leaders: readonly (readonly [address: string, partitions: readonly number[]])[];
}

const crowd = JSON.parse(process.argv[2] ?? '') as Crowd;
const isWriting = crowd.load === 'backfill';
const buffer = Buffer.alloc(MIB);
let doneBytes = 0;

function count(head: Buffer, sizeBytes: number): void {
  if (!isWriting) {
    if (sizeBytes >= BULK_BYTES) doneBytes += sizeBytes;
    return;
  }
  const { response } = readResponse(Produce, 9, head.subarray(LENGTH_BYTES, sizeBytes));
  for (const { errorCode } of response.responses.flatMap((each) => each.partitionResponses))
    if (errorCode === 0) doneBytes += BULK_BYTES;
}

/** Sends the request again after each response. */
function repeat(address: string, request: Uint8Array): void {
  const [host = '', port] = address.split(':');
  const head = Buffer.alloc(HEAD_BYTES);
  let readBytes = 0;
  const callback = (length: number): boolean => {
    if (readBytes < HEAD_BYTES) buffer.copy(head, readBytes, 0, length);
    readBytes += length;
    if (readBytes < LENGTH_BYTES + head.readUInt32BE()) return true;
    count(head, readBytes);
    readBytes = 0;
    socket.write(request);
    return true;
  };
  const socket = net.connect({ host, port: Number(port), onread: { buffer, callback } });
  socket.on('end', () => socket.destroy(new Error(`${address} has closed a connection`)));
  socket.write(request);
}

for (const [address, partitions] of crowd.leaders) {
  const request = isWriting
    ? encodeRequest(
        Produce,
        { version: 9, correlationId: 1 },
        produceOf(crowd.topic, partitions, BULK_BYTES),
      )
    : encodeRequest(Fetch, { version: 11, correlationId: 1 }, fetchOf(crowd.topic, partitions, 0));
  for (let client = 0; client < crowd.clientCount; client += 1) repeat(address, request);
}
process.on('message', () => process.send?.(doneBytes));
process.on('disconnect', () => process.exit());
