/** Carries out tombstones (C2). */
import { assert, assertDefined } from '../../base/assert.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Garbage } from '../state/tiering/fields.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { Downloads } from '../tiering/downloads.ts';
import type { TieringContext } from '../tiering/settings.ts';
import type { Stores } from '../tiering/stores.ts';
import { adoptedLineages } from './adoption.ts';

const PAGES_AT_ONCE = 16;

export interface DeletionOptions extends TieringContext {
  readonly stores: Stores;
  readonly downloads: Downloads;
}

/** Deletes those that are this cluster's own, or adopted. @throws {WalrusError} A `storeError`. */
export async function deleteGarbage(
  options: DeletionOptions,
  garbage: readonly Garbage[],
  nowMs: number,
): Promise<void> {
  if (garbage.length === 0) return;
  const { lineages } = await adoptedLineages(options, nowMs);
  await deleteAll(options, garbage, [...lineages, options.stores.own]);
}

/**
 * A page goes after what it lists, so that an interrupted deletion finds the rest again. Each call
 * is one level further down.
 */
async function deleteAll(
  options: DeletionOptions,
  garbage: readonly Garbage[],
  lineages: readonly number[],
): Promise<void> {
  const own = garbage.filter(({ lineage }) => lineages.includes(lineage));
  const pages = own.filter(({ page }) => page !== null);
  for (let at = 0; at < pages.length; at += PAGES_AT_ONCE) {
    const some = pages.slice(at, at + PAGES_AT_ONCE);
    const listed = await Promise.all(some.map((each) => listedIn(options, each)));
    await deleteAll(options, listed.flat(), lineages);
    await deleteObjects(options, some);
  }
  await deleteObjects(
    options,
    own.filter(({ page }) => page === null),
  );
}

async function deleteObjects(
  { stores, metadata }: DeletionOptions,
  garbage: readonly Garbage[],
): Promise<void> {
  const topics = new Map([...metadata.state.topics.values()].map((each) => [each.topicId, each]));
  for (const { topicId, partition, objectId } of garbage) {
    const { extents, attempt } = remoteOf(topics.get(topicId)?.partitions[partition]);
    assert(
      attempt?.objectId !== objectId,
      `Object ${objectId} is to be deleted, but may still count`,
    );
    assert(
      extents.every((each) => each.objectId !== objectId),
      `Object ${objectId} is to be deleted, but is in use`,
    );
  }
  for (const [lineage, some] of Map.groupBy(garbage, (each) => each.lineage)) {
    const keysOf = (each: Garbage): string[] =>
      Array.from({ length: each.partCount }, (_, part) => stores.keyOf(each, each, part));
    await stores.delete(lineage, some.flatMap(keysOf));
  }
}

async function listedIn({ downloads }: DeletionOptions, garbage: Garbage): Promise<Garbage[]> {
  const { topicId, partition, page } = garbage;
  try {
    // Without a topic, a missing page is not reported: an earlier attempt has deleted it.
    const source = {
      at: { topic: '', topicId, partition },
      extent: assertDefined(page, 'It is a page'),
    };
    const { extents } = await downloads.index(source);
    return extents.map((each) => ({ ...garbage, ...each, page: each.level > 0 ? each : null }));
  } catch (error) {
    if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
    return [];
  }
}
