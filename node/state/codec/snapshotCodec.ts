/**
 * The whole metadata as bytes. The same state gives the same bytes: everything is in order of its
 * key, and nothing derived is in it.
 *
 * | at      | size | field                                               |
 * |--------:|-----:|-----------------------------------------------------|
 * |       0 |    4 | magic, 0x534d5257 ("WRMS")                          |
 * |       4 |    2 | snapshot version: 3 to 13 at feature levels 1 to 11 |
 * |       6 |      | sections in order: docs/internals/metadata-format.md          |
 * | end - 4 |    4 | CRC-32C of everything before                        |
 *
 * A place is a u16: the position of its disk in the section of disks. A version that is not known
 * is refused.
 */
import { AssertionError } from '../../../base/assert.ts';
import { ByteReader, ByteWriter, concatBytes } from '../../../base/binary/bytes.ts';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { WalrusError, messageOf } from '../../../base/errors.ts';
import { atOnce } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import { checkRecords } from '../invariants.ts';
import { MutableMetadata } from '../mutableMetadata.ts';
import { readSections, sectionSlices } from './snapshotSections.ts';
import {
  LEVEL_2_VERSION,
  LEVEL_3_VERSION,
  LEVEL_4_VERSION,
  LEVEL_5_VERSION,
  LEVEL_6_VERSION,
  LEVEL_7_VERSION,
  LEVEL_8_VERSION,
  LEVEL_9_VERSION,
  LEVEL_10_VERSION,
  LEVEL_11_VERSION,
  RELEASED_VERSION,
} from './snapshotVersions.ts';

/** "WRMS", little-endian. */
export const SNAPSHOT_MAGIC = 0x534d5257;
const CRC_BYTES = 4;
const HEADER_BYTES = 6;
/** The version of each feature level, from level 1. */
const VERSIONS = [
  RELEASED_VERSION,
  LEVEL_2_VERSION,
  LEVEL_3_VERSION,
  LEVEL_4_VERSION,
  LEVEL_5_VERSION,
  LEVEL_6_VERSION,
  LEVEL_7_VERSION,
  LEVEL_8_VERSION,
  LEVEL_9_VERSION,
  LEVEL_10_VERSION,
  LEVEL_11_VERSION,
];

/**
 * The whole state at the moment of the call, as slices that are encoded one by one, so that other
 * work can be done in between.
 */
export function snapshotSlices(state: MutableMetadata): Generator<Uint8Array> {
  // Until the level is raised, nodes of earlier releases also read it.
  const version = VERSIONS[state.featureLevel - 1] ?? LEVEL_11_VERSION;
  return framed(sectionSlices(state, version), version);
}

function* framed(sections: Generator<Uint8Array>, version: number): Generator<Uint8Array> {
  const header = new ByteWriter(HEADER_BYTES).u32(SNAPSHOT_MAGIC).u16(version).finish();
  let crc = crc32c(header);
  yield header;
  for (const slice of sections) {
    crc = crc32c(slice, crc);
    yield slice;
  }
  yield new ByteWriter(CRC_BYTES).u32(crc).finish();
}

/** The whole state at once. */
export function encodeSnapshot(state: MutableMetadata): Uint8Array {
  return concatBytes([...snapshotSlices(state)]);
}

/**
 * Reads a whole state, and checks all of its invariants.
 * @throws {WalrusError} UNSUPPORTED_VERSION when its version is not known, MALFORMED when it is
 *   damaged.
 */
export function decodeSnapshot(bytes: Uint8Array): MutableMetadata {
  return atOnce(decodeInSlices(bytes));
}

/** As `decodeSnapshot`, with pauses. */
export function* decodeInSlices(bytes: Uint8Array): Sliced<MutableMetadata> {
  const header = new ByteReader(bytes, 'metadata snapshot');
  if (bytes.length < HEADER_BYTES + CRC_BYTES) header.fail('it is too short');
  if (header.u32() !== SNAPSHOT_MAGIC) header.fail('it does not begin like one');
  const version = header.u16();
  if (!VERSIONS.includes(version)) {
    throw new WalrusError(
      'UNSUPPORTED_VERSION',
      `Cannot read a metadata snapshot of version ${version}: this build knows ` +
        `${RELEASED_VERSION} to ${LEVEL_11_VERSION}; run the version that the other nodes run`,
    );
  }
  const end = bytes.length - CRC_BYTES;
  const crc = new ByteReader(bytes.subarray(end), 'metadata snapshot').u32();
  if (crc !== crc32c(bytes.subarray(0, end))) header.fail('its checksum does not match');
  return yield* readState(
    new ByteReader(bytes.subarray(HEADER_BYTES, end), 'metadata snapshot'),
    version,
  );
}

/** An invariant that is broken in input from outside is bad input, not a bug. */
function* readState(reader: ByteReader, version: number): Sliced<MutableMetadata> {
  const state = new MutableMetadata();
  try {
    yield* readSections(reader, state, version);
    reader.end();
    yield* checkRecords(state);
  } catch (error) {
    if (!(error instanceof AssertionError)) throw error;
    throw new WalrusError('MALFORMED', `Cannot read a metadata snapshot: ${messageOf(error)}`, {
      cause: error,
    });
  }
  return state;
}
