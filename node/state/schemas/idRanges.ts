/**
 * Keeps the ids of related registries apart (ADR 0540). Records carry ids from one cluster to
 * another, and the two cannot agree on who assigns which. So a cluster that is restored, recovered,
 * mirrored into or imported into continues at a random place, away from every id that it knows.
 */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { SCHEMA_ID_MAX } from '../../../base/schemas/limits.ts';
import { topicOfSubject } from '../../../base/schemas/subjects.ts';
import type { CommandOf } from '../commands.ts';
import { hadFeature } from '../earlierLevels.ts';
import type { Metadata } from '../types.ts';
import type { Schemas } from './schemaTable.ts';

/** How many more ids another registry, or a lost past, may have assigned than are known here. */
export const MARGIN_IDS = 1_000_000;
/** Other registries count from 1 or 100,001, as does a cluster that has met none. */
export const FIRST_DRAWN_ID = 100 * MARGIN_IDS;
/** It leaves half of the ids to a registry that continues above ours. */
const DRAWN_BLOCK_COUNT = 1000;
const DRAWN_ID_COUNT = DRAWN_BLOCK_COUNT * MARGIN_IDS;

/**
 * Returns where a cluster's ids continue.
 * @param name - A text that no other cluster has, which decides the place.
 * @param foreignId - An id of another registry, which need not be stored.
 */
export function drawNextId(schemas: Schemas, name: string, foreignId = 0): number {
  const draw = crc32c(encodeUtf8(name));
  const blockOf = (id: number): number => Math.floor(id / MARGIN_IDS);
  const taken = new Set([schemas.nextId, foreignId, ...schemas.schemas.keys()].map(blockOf));
  const idAt = (step: number): number =>
    FIRST_DRAWN_ID + ((draw + step * MARGIN_IDS) % DRAWN_ID_COUNT);
  for (let step = 0; step < DRAWN_BLOCK_COUNT; step += 1) {
    const block = blockOf(idAt(step));
    if (![block - 1, block, block + 1].some((each) => taken.has(each))) return idAt(step);
  }
  // Known ids are everywhere. A registration still passes over each of them.
  return idAt(0);
}

/** Returns the command that takes new ids away from another registry's; null if they are. */
export function planMove(
  metadata: Metadata,
  foreignId: number,
): CommandOf<'MoveSchemaIds' | 'ReserveSchemaIds'> | null {
  const { schemas } = metadata;
  const fromId = schemas.nextId;
  const canFall = hadFeature(metadata, 'schemaIdRanges');
  const distance = canFall ? Math.abs(fromId - foreignId) : fromId - foreignId;
  if (fromId >= FIRST_DRAWN_ID && (distance >= MARGIN_IDS || schemas.schemas.has(foreignId)))
    return null;
  const drawn = drawNextId(schemas, `${metadata.clusterId} ${fromId}`, foreignId);
  if (canFall) return { type: 'MoveSchemaIds', fromId, nextId: drawn };
  const above = Math.max(fromId, foreignId) + MARGIN_IDS + (drawn % FIRST_DRAWN_ID);
  return { type: 'ReserveSchemaIds', nextId: Math.min(Math.max(drawn, above), SCHEMA_ID_MAX) };
}

/** Whether a cluster that has not drawn its ids yet holds records or schemas of another one. */
export function mustDrawIds({ schemas, topics }: Metadata): boolean {
  if (schemas.nextId >= FIRST_DRAWN_ID) return false;
  return (
    schemas.nextId >= MARGIN_IDS || [...topics.values()].some(({ mirror }) => mirror !== undefined)
  );
}

/**
 * Whether an id in a topic's records means something else than here: they come from another
 * cluster, and this one had given the id to topics of its own.
 */
export function isOtherClustersId(
  { schemas, topics }: Metadata,
  topic: string,
  id: number,
): boolean {
  if (id >= FIRST_DRAWN_ID || topics.get(topic)?.mirror === undefined) return false;
  return [...schemas.subjectsWith(id)].every((subject) => {
    const user = topics.get(topicOfSubject(subject) ?? '');
    return user !== undefined && user.mirror === undefined;
  });
}
