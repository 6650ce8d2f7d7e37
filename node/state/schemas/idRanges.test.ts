/** Chains of imports, mirrors and restores between clusters never give one id two schemas. */
import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import { SeededRandom, between, pick, randomHex } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import { testSeeds } from '../../../base/testing/seeds.ts';
import { MutableMetadata } from '../mutableMetadata.ts';
import { alterSubject, moveSchemaIds, reserveSchemaIds } from './alterSubject.ts';
import type { SchemaContent, SubjectChange } from './fields.ts';
import { FIRST_DRAWN_ID, drawNextId, planMove } from './idRanges.ts';

function newCluster(random: Random, featureLevel: number): MutableMetadata {
  return Object.assign(new MutableMetadata(), { clusterId: randomHex(random, 16), featureLevel });
}

function alter(state: MutableMetadata, subject: string, change: SubjectChange): void {
  const command = { type: 'AlterSubject', subject, owner: '', readAt: state.lastApplied } as const;
  expect(alterSubject(state, { ...command, change })).toMatchObject({ ok: true });
}

function register(state: MutableMetadata, random: Random): void {
  const guid = randomHex(random, 16);
  const packed = new Uint8Array();
  const content: SchemaContent = {
    format: 'AVRO',
    fingerprint: guid,
    guid,
    references: [],
    packed,
  };
  alter(state, guid, { type: 'Register', content });
}

/** An import fails at an id that names another schema. */
function copy(from: MutableMetadata, to: MutableMetadata): void {
  for (const { id, ...content } of from.schemas.schemas.values()) {
    if (to.schemas.schemas.get(id)?.guid === content.guid) continue;
    const move = planMove(to, id);
    if (move?.type === 'MoveSchemaIds') moveSchemaIds(to, move);
    else if (move !== null) reserveSchemaIds(to, move);
    alter(to, content.guid, { type: 'Import', id, version: 1, isDeleted: false, content });
  }
}

function derive(from: MutableMetadata, random: Random, isRestored: boolean): MutableMetadata {
  const added = newCluster(random, from.featureLevel);
  copy(from, added);
  if (isRestored) added.schemas.nextId = drawNextId(from.schemas, randomHex(random, 16));
  return added;
}

test.each([
  { level: FEATURE_LEVEL_MAX, stepCount: 300 },
  { level: 9, stepCount: 20 },
])('related clusters at level $level assign different ids', ({ level, stepCount }) => {
  for (const seed of testSeeds(5)) {
    const random = new SeededRandom(seed);
    const first = newCluster(random, level);
    register(first, random);
    const clusters = [first];
    for (let step = 0; step < stepCount; step += 1) {
      const one = pick(random, clusters);
      const kind = between(random, 0, 20);
      if (kind < 2) clusters.push(derive(one, random, kind === 0 && level === FEATURE_LEVEL_MAX));
      else if (kind < 8) copy(one, pick(random, clusters));
      else register(one, random);
    }
    for (const each of clusters) copy(each, first);
  }
});

test('two clusters that mirror each other do not use up the ids', () => {
  const random = new SeededRandom(1);
  const east = newCluster(random, FEATURE_LEVEL_MAX);
  const west = newCluster(random, FEATURE_LEVEL_MAX);
  const exchange = (): void => {
    register(east, random);
    copy(east, west);
    register(west, random);
    copy(west, east);
  };
  exchange();
  const before = [east, west].map(({ schemas }) => schemas.nextId);
  for (let round = 0; round < 100; round += 1) exchange();
  expect([east, west].map(({ schemas }) => schemas.nextId - 100)).toEqual(before);
  expect(Math.min(...before)).toBeGreaterThanOrEqual(FIRST_DRAWN_ID);
});

test('a repeated move is rejected', () => {
  const state = newCluster(new SeededRandom(1), FEATURE_LEVEL_MAX);
  const move = { type: 'MoveSchemaIds', fromId: 1, nextId: FIRST_DRAWN_ID } as const;
  expect(moveSchemaIds(state, move)).toMatchObject({ ok: true });
  expect(moveSchemaIds(state, move)).toMatchObject({ ok: false, code: 'CONFLICT' });
});
