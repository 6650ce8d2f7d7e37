/**
 * What nodes say to each other over one connection: frames (frame.ts) whose content is checksummed,
 * first a hello, perhaps a challenge (challenge.ts), and the answer, then messages in both
 * directions. A message is one-way; requests and responses are messages with a correlation id.
 *
 * Every frame
 *
 * | at | size | field   | notes                            |
 * |----|------|---------|----------------------------------|
 * | 0  | 4    | length  | u32 little-endian: bytes after it |
 * | 4  | 4    | crc     | u32, CRC-32C of the payload      |
 * | 8  |      | payload |                                  |
 *
 * In a table of Appends, the checksum leaves out what those of its batches cover (table.ts).
 *
 * Hello (the payload of the first frame, from the side that connected)
 *
 * | size | field           | notes                                                             |
 * |------|-----------------|-------------------------------------------------------------------|
 * | 4    | magic           | `WLRP`                                                            |
 * | 2    | protocolVersion | u16, PEER_PROTOCOL_VERSION                                        |
 * | 4+n  | clusterId       | u32 length, UTF-8; 32 hex digits, empty for a node that joins     |
 * | 8    | nodeId          | u64                                                               |
 * | 4+n  | address         | u32 length, UTF-8: `host:port` where the sender takes messages    |
 * | 4+n  | softwareVersion | u32 length, UTF-8                                                 |
 *
 * Answer (the payload of the first frame from the other side)
 *
 * | size | field           | notes                                                             |
 * |------|-----------------|-------------------------------------------------------------------|
 * | 4    | magic           | `WLRA`                                                            |
 * | 2    | protocolVersion | u16                                                               |
 * | 2    | errorNumber     | u16; not 0: a refusal (failure.ts), and the connection closes     |
 * | 4+n  | clusterId       | u32 length, UTF-8                                                 |
 * | 8    | nodeId          | u64                                                               |
 * | 4+n  | softwareVersion | u32 length, UTF-8                                                 |
 *
 * Messages (the payload of every further frame)
 *
 * | size | field | notes                                                                            |
 * |------|-------|----------------------------------------------------------------------------------|
 * | 1    | kind  | u8: 1 raft, 2 replication, 3 rpc request, 4 rpc response, 5 bundle (bundle.ts),  |
 * |      |       | 6 probe, 7 receipt (docs/reference/protocol.md)                                  |
 * |      | body  | 1, 2: theirs. 3: u32 correlationId, u16 apiKey, u16 apiVersion, body of the api. |
 * |      |       | 4: u32 correlationId, u16 errorNumber, body of the api or a failure (failure.ts) |
 */
import { ByteReader, ByteWriter, encodeUtf8, withArticle } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { crc32cOfReceived } from '../../base/binary/runningChecksums.ts';
import { WalrusError } from '../../base/errors.ts';
import type { NodeId } from '../../base/units.ts';
import { NODE_ID } from '../client/codec.ts';
import { NO_ERROR } from '../errorCodes.ts';
import { readFailureBody, writeFailure } from '../failure.ts';
import { FRAME_HEADER_BYTES } from '../frame.ts';
import { checksumOfTable, isAppendTable } from './table.ts';

/** The version of all messages in this folder. Both sides must use the same. */
export const PEER_PROTOCOL_VERSION = 1;
/** The size of a frame without its payload. */
export const PEER_FRAME_HEADER_BYTES = 8;
/** Larger messages get their own connection, so smaller ones may overtake them. */
export const LARGE_MESSAGE_BYTES = 2 * 1024 * 1024;
/** The limit for frames until the hello has been answered, in bytes. */
export const HELLO_FRAME_LIMIT_BYTES = 4096;

const CRC_BYTES = PEER_FRAME_HEADER_BYTES - FRAME_HEADER_BYTES;
const HELLO_MAGIC = encodeUtf8('WLRP');
const ANSWER_MAGIC = encodeUtf8('WLRA');
const CLIENT_PORT_ANSWER = encodeUtf8('ERR ');

/** The first byte of every message. */
export const MESSAGE_KIND = {
  RAFT: 1,
  REPLICATION: 2,
  RPC_REQUEST: 3,
  RPC_RESPONSE: 4,
  BUNDLE: 5,
  PROBE: 6,
  RECEIPT: 7,
} as const;
export type MessageKind = (typeof MESSAGE_KIND)[keyof typeof MESSAGE_KIND];
const MESSAGE_KINDS = Object.values(MESSAGE_KIND);

/** Makes the header of a frame for a payload in parts; the parts follow it unchanged. */
export function encodePeerFrame(payload: readonly Uint8Array[]): Uint8Array[] {
  let length = 0;
  for (const part of payload) length += part.length;
  const header = new ByteWriter(PEER_FRAME_HEADER_BYTES)
    .u32(CRC_BYTES + length)
    .u32(checksumOf(payload));
  return [header.finish(), ...payload];
}

function checksumOf(payload: readonly Uint8Array[]): number {
  const [first] = payload;
  if (first !== undefined && isAppendTable(first)) return checksumOfTable(payload);
  let crc = 0;
  for (const part of payload) crc = crc32c(part, crc);
  return crc;
}

/**
 * Checks the content of a frame (without the length) and returns its payload as a view. Of the
 * batches in a table, it checks only the header with the batch's own checksum. The replica
 * checks the rest against that before it stores them, so they are read once.
 * @throws {WalrusError} CONNECTION_FAILED if it is damaged: close the connection, because nothing
 *   in it can be trusted.
 */
export function openPeerFrame(frame: Uint8Array): Uint8Array {
  if (frame.length < CRC_BYTES) throw damaged(`it has ${frame.length} bytes`);
  const stored = new ByteReader(frame, 'peer frame').u32();
  const payload = frame.subarray(CRC_BYTES);
  const computed = isAppendTable(payload)
    ? checksumOfTable([payload])
    : crc32cOfReceived(payload, 0);
  if (computed !== stored) throw damaged(`its CRC-32C is ${computed}, not ${stored}`);
  return payload;
}

function damaged(problem: string): WalrusError {
  return new WalrusError('CONNECTION_FAILED', `Cannot read a message of a peer: ${problem}`);
}

/** What a node reports about itself when it connects. */
export interface PeerHello {
  readonly protocolVersion: number;
  /** 32 hex digits; '' while a joining node does not know it. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The address at which the node accepts messages: `host:port`. */
  readonly address: string;
  readonly softwareVersion: string;
}

/** The node that was reached. */
export interface PeerWelcome {
  readonly protocolVersion: number;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly softwareVersion: string;
}

/** Encodes a hello as a payload. */
export function encodeHello(hello: PeerHello): Uint8Array {
  const writer = new ByteWriter().raw(HELLO_MAGIC).u16(hello.protocolVersion);
  writer.text(hello.clusterId).u64(hello.nodeId).text(hello.address).text(hello.softwareVersion);
  return writer.finish();
}

/**
 * Reads a hello from the first frame of a connection.
 * @throws {WalrusError} MALFORMED if the other side is not a Walrus node, UNSUPPORTED_VERSION,
 *   CONNECTION_FAILED.
 */
export function decodeHello(frame: Uint8Array): PeerHello {
  const reader = greeting(frame, HELLO_MAGIC, 'hello');
  const protocolVersion = readVersion(reader);
  const hello = {
    protocolVersion,
    clusterId: reader.text(),
    nodeId: NODE_ID.read(reader, 0),
    address: reader.text(),
    softwareVersion: reader.text(),
  };
  reader.end();
  return hello;
}

/**
 * Encodes the answer to a hello as a payload: a welcome, or a refusal after which the connection
 * closes.
 */
export function encodeHelloAnswer(answer: PeerWelcome | WalrusError): Uint8Array {
  const writer = new ByteWriter().raw(ANSWER_MAGIC);
  if (answer instanceof WalrusError) {
    writeFailure(writer.u16(PEER_PROTOCOL_VERSION), answer);
    return writer.finish();
  }
  writer.u16(answer.protocolVersion).u16(NO_ERROR);
  return writer.text(answer.clusterId).u64(answer.nodeId).text(answer.softwareVersion).finish();
}

/**
 * Reads the answer to a hello from the first frame that came back.
 * @returns the welcome, or the refusal of the other side.
 * @throws {WalrusError} MALFORMED if the other side is not a Walrus node, UNSUPPORTED_VERSION,
 *   CONNECTION_FAILED.
 */
export function decodeHelloAnswer(frame: Uint8Array): PeerWelcome | WalrusError {
  const reader = greeting(frame, ANSWER_MAGIC, 'hello response');
  const protocolVersion = reader.u16();
  const number = reader.u16();
  if (number !== NO_ERROR) return readFailureBody(reader, number);
  if (protocolVersion !== PEER_PROTOCOL_VERSION) throw unsupported(protocolVersion);
  const welcome = {
    protocolVersion,
    clusterId: reader.text(),
    nodeId: NODE_ID.read(reader, 0),
    softwareVersion: reader.text(),
  };
  reader.end();
  return welcome;
}

/** Whether the first frame of a connection is that of a peer, damaged or not. */
export function isHello(frame: Uint8Array): boolean {
  return hasMagic(frame, HELLO_MAGIC);
}

/** Whether the payload of a frame begins with these bytes. */
export function hasMagic(frame: Uint8Array, magic: Uint8Array): boolean {
  return magic.every((byte, index) => frame[CRC_BYTES + index] === byte);
}

/** Checks the magic before the checksum, to distinguish another program from a damaged frame. */
function greeting(frame: Uint8Array, magic: Uint8Array, what: string): ByteReader {
  if (!hasMagic(frame, magic)) {
    // A client port reads a hello as an unknown command of the text protocol.
    const isClientPort = CLIENT_PORT_ANSWER.every((byte, index) => frame[index] === byte);
    const message = isClientPort
      ? `Cannot read ${withArticle(what)}: the other side is the client port of a Walrus node; give its peer port, 6001 by default`
      : `Cannot read ${withArticle(what)}: the other side is not the peer port of a Walrus node`;
    throw new WalrusError('MALFORMED', message);
  }
  const reader = new ByteReader(openPeerFrame(frame), what);
  reader.raw(magic.length);
  return reader;
}

function readVersion(reader: ByteReader): number {
  const version = reader.u16();
  if (version !== PEER_PROTOCOL_VERSION) throw unsupported(version);
  return version;
}

function unsupported(version: number): WalrusError {
  const spoken = PEER_PROTOCOL_VERSION;
  const message = `Cannot talk to a node with peer protocol ${version}: this one speaks ${spoken}`;
  return new WalrusError('UNSUPPORTED_VERSION', message, { details: { version, spoken } });
}

/** Puts the kind before a message's parts. */
export function encodeMessage(kind: MessageKind, parts: readonly Uint8Array[]): Uint8Array[] {
  return [new Uint8Array([kind]), ...parts];
}

/**
 * Reads the kind of a message.
 * @throws {WalrusError} MALFORMED for an empty message or an unknown kind.
 */
export function messageKindOf(payload: Uint8Array): MessageKind {
  const reader = new ByteReader(payload, 'peer message');
  const kind = reader.u8();
  for (const known of MESSAGE_KINDS) if (known === kind) return known;
  return reader.fail(`its kind is ${kind}`);
}
