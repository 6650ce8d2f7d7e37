/** The first section of a metadata snapshot: what concerns the cluster as a whole. */
import { ByteWriter } from '../../../base/binary/bytes.ts';
import type { ByteReader } from '../../../base/binary/bytes.ts';
import { list, optional, since, struct, text, u32, u64 } from '../../../base/binary/fields.ts';
import { TEAMS } from '../../../base/cluster/teams.ts';
import { CONFIGS } from '../../../base/configs/configFields.ts';
import type { SegmentId } from '../../../base/units.ts';
import { ALL_STAYING } from '../availability.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { NO_TIERING, TIERING } from '../tiering/fields.ts';
import {
  AVAILABILITY_FIELDS,
  CONFIG,
  IDENTIFIER,
  LISTENER_ADDRESSES,
  LOG_INDEX,
  NODE_ID,
  SEGMENT_ID,
} from './fields.ts';
import { readPolicies, writePolicies } from './policyFields.ts';
import {
  LEVEL_2_VERSION,
  LEVEL_3_VERSION,
  LEVEL_4_VERSION,
  LEVEL_9_VERSION,
  LEVEL_10_VERSION,
  LEVEL_11_VERSION,
} from './snapshotVersions.ts';
import { QUOTAS } from '../storageQuotas.ts';

const LISTENERS = struct({ nodeId: NODE_ID, addresses: LISTENER_ADDRESSES });
const HOSTS = since(LEVEL_3_VERSION, list(struct({ nodeId: NODE_ID, host: text })), []);
const NODE_IDS = since(LEVEL_4_VERSION, list(NODE_ID), []);
const STORE = since(LEVEL_4_VERSION, TIERING, NO_TIERING);
const HEAP_BYTES = since(LEVEL_4_VERSION, u64, 0);
const AVAILABILITY = since(LEVEL_9_VERSION, struct(AVAILABILITY_FIELDS), ALL_STAYING);
const LEADERS_CHANGED = since(LEVEL_9_VERSION, optional(SEGMENT_ID), undefined);
const STORAGE_QUOTAS = since(LEVEL_9_VERSION, QUOTAS, []);
const NEXT_SCHEMA_ID = since(LEVEL_9_VERSION, u32, 1);
const ACCESS_MODE = since(LEVEL_10_VERSION, u32, 0);
const STORED_TEAMS = since(LEVEL_10_VERSION, TEAMS, []);
const LEASE_EXTENSION = since(LEVEL_11_VERSION, u32, 0);
const LEAVING = struct({ nodeId: NODE_ID, sinceMs: u64 });

/** Orders by code unit or number, which is the same on every machine. */
export function sortedBy<T>(items: T[], keyOf: (item: T) => string | number): T[] {
  return items.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

export function writeCluster(writer: ByteWriter, state: MutableMetadata, version: number): void {
  writer.u64(state.lastApplied);
  writer.bool(state.isBootstrapped);
  if (state.isBootstrapped) IDENTIFIER.write(writer, state.clusterId);
  CONFIG.write(writer, state.config);
  writer.u64(state.nextSegmentId).u64(state.nextTopicId).u64(state.nextProducerId);
  writer.u64(state.offsetsRemovedAt);
  if (version < LEVEL_2_VERSION) return;
  writer.u32(state.featureLevel);
  CONFIGS.write(writer, state.topicDefaults);
  const leaving = sortedBy([...state.leavingNodes.values()], (node) => node.nodeId);
  list(LEAVING).write(writer, leaving);
  const listeners = sortedBy([...state.listenerAddresses], ([nodeId]) => nodeId);
  list(LISTENERS).write(
    writer,
    listeners.map(([nodeId, addresses]) => ({ nodeId, addresses })),
  );
  writer.u64(state.accessRemovedAt);
  const hosts = [...state.hosts].map(([nodeId, host]) => ({ nodeId, host }));
  sortedBy(hosts, ({ nodeId }) => nodeId);
  HOSTS.write(writer, hosts, version);
  NODE_IDS.write(writer, sortedBy([...state.awaitedNodes], Number), version);
  HEAP_BYTES.write(writer, state.heapBytes, version);
  NODE_IDS.write(writer, sortedBy([...state.assignedZones], Number), version);
  STORE.write(writer, state.tiering, version);
  writePolicies(writer, state, version);
  state.missingMirrors.write(writer, version);
  AVAILABILITY.write(writer, state.availability, version);
  LEADERS_CHANGED.write(writer, state.leadersChangedId, version);
  STORAGE_QUOTAS.write(writer, state.storageQuotas.list(), version);
  NEXT_SCHEMA_ID.write(writer, state.schemas.nextId, version);
  ACCESS_MODE.write(writer, state.accessMode, version);
  STORED_TEAMS.write(writer, state.teams, version);
  LEASE_EXTENSION.write(writer, state.leaseExtensionMs, version);
}

export function readCluster(
  reader: ByteReader,
  state: MutableMetadata,
  version: number,
): SegmentId {
  state.lastApplied = LOG_INDEX.read(reader);
  const clusterId = reader.bool() ? IDENTIFIER.read(reader) : '';
  state.setCluster(clusterId, CONFIG.read(reader));
  const nextSegmentId = SEGMENT_ID.read(reader);
  state.nextTopicId = reader.u64();
  state.nextProducerId = reader.u64();
  state.offsetsRemovedAt = LOG_INDEX.read(reader);
  if (version >= LEVEL_2_VERSION) {
    state.raiseFeatureLevel(reader.u32());
    state.setTopicDefaults(CONFIGS.read(reader));
    for (const node of list(LEAVING).read(reader)) state.putLeaving(node);
    for (const { nodeId, addresses } of list(LISTENERS).read(reader))
      state.setListenerAddresses(nodeId, addresses);
    state.accessRemovedAt = LOG_INDEX.read(reader);
    for (const { nodeId, host } of HOSTS.read(reader, version)) state.setHost(nodeId, host);
    state.awaitedNodes = new Set(NODE_IDS.read(reader, version));
    state.setCapacity(HEAP_BYTES.read(reader, version));
    state.assignedZones = new Set(NODE_IDS.read(reader, version));
    state.tiering = STORE.read(reader, version);
    readPolicies(reader, state, version);
    state.missingMirrors.read(reader, version);
    state.availability = AVAILABILITY.read(reader, version);
    state.leadersChangedId = LEADERS_CHANGED.read(reader, version);
    for (const quota of STORAGE_QUOTAS.read(reader, version)) state.storageQuotas.put(quota);
    state.schemas.nextId = NEXT_SCHEMA_ID.read(reader, version);
    state.accessMode = ACCESS_MODE.read(reader, version);
    state.teams = STORED_TEAMS.read(reader, version);
    state.leaseExtensionMs = LEASE_EXTENSION.read(reader, version);
  }
  return nextSegmentId;
}
