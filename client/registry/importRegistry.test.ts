/** Imports into real nodes from registries with different habits. */
import { expect, test } from '@jest/globals';
import type { RegistryResponse, SchemaVersion } from '../../base/schemas/types.ts';
import { systemWorld } from '../io/system.ts';
import { SmallCluster } from '../testing/smallCluster.ts';
import { REGISTRY } from './builtInRegistry.ts';
import { importRegistry } from './importRegistry.ts';
import { readLatest } from './inventory.ts';
import { RegistryClient } from './registryClient.ts';

/** Karapace sends everything at once, with soft-deleted versions only if they are not wanted. */
type Listing = 'paged' | 'inverted' | 'absent';

function version(subject: string, number: number, id: number, more: object = {}): SchemaVersion {
  const schema = JSON.stringify({ type: 'fixed', name: `T${id}`, size: 1 });
  return { subject, version: number, id, schema, ...more };
}

const VERSIONS = [
  version('a-value', 1, 9, {
    schema: '["null","T4"]',
    references: [{ name: 'T4', subject: 'shop/money', version: 2 }],
  }),
  version('shop/money', 1, 3, { deleted: true }),
  version('shop/money', 2, 4),
  version('gone', 5, 70, { deleted: true }),
  ...Array.from({ length: 120 }, (_, at) => version('many', at + 1, 100 + at)),
];

function sourceOf(versions: readonly SchemaVersion[], listing: Listing) {
  const urls: string[] = [];
  const respond = ({ pathname, searchParams: query }: URL): unknown => {
    const [kind, name = '', , number] = pathname.split('/').slice(1).map(decodeURIComponent);
    const isInverted = kind === 'schemas' && listing === 'inverted';
    const shown = versions
      .filter(({ deleted }) => deleted !== true || query.has('deleted') !== isInverted)
      .map((each) => ({ ...each, deleted: undefined }));
    const own = shown.filter(({ subject }) => subject === name);
    const offset = Number(query.get('offset'));
    if (kind === 'config') return CONFIGS.get(name);
    if (kind === 'schemas')
      return { paged: shown.slice(offset, offset + 50), inverted: shown, absent: undefined }[
        listing
      ];
    if (name === '') return [...new Set(shown.map(({ subject }) => subject))];
    if (number === 'latest') return own.at(-1);
    if (number !== undefined) return own.find((each) => each.version === Number(number));
    return own.length === 0 ? undefined : own.map((each) => each.version);
  };
  const transport = ({ url }: { readonly url: string }): Promise<RegistryResponse> => {
    urls.push(url);
    const body = respond(new URL(url, 'http://source'));
    const missing = { error_code: url.startsWith('/schemas') ? 404 : 40401, message: 'Not found' };
    return Promise.resolve({ status: body ? 200 : 404, body: JSON.stringify(body ?? missing) });
  };
  const { clock } = systemWorld();
  return { urls, source: new RegistryClient({ name: 'The source', transport, clock }) };
}

const CONFIGS = new Map([
  ['', { compatibilityLevel: 'FULL' }],
  ['many', { compatibilityLevel: 'NONE' }],
]);

async function withRegistry(run: (destination: RegistryClient) => Promise<void>): Promise<void> {
  const node = await new SmallCluster().start();
  await node.program((client) => run(client.admin[REGISTRY]()))();
}

test.each([
  ['paged', 20],
  ['inverted', 20],
  ['absent', 150],
] as const)('everything is copied once if the listing is %s', (listing, requestCountMax) =>
  withRegistry(async (destination) => {
    const { source, urls } = sourceOf(VERSIONS, listing);
    const all = { subjects: 4, versions: 124, verified: 124, problems: [] };
    const first = await importRegistry({ source, destination });
    expect(first).toMatchObject({ ...all, imported: 124, levels: 2 });
    expect(first.nextId).toBeGreaterThan(1_000_000);
    expect(urls.length).toBeLessThan(requestCountMax);
    expect(await destination.listSubjects()).toEqual(['a-value', 'many', 'shop/money']);
    expect(await destination.listVersions('shop/money')).toEqual([2]);
    expect((await destination.readSchema(70)).schema).toContain('T70');
    expect((await destination.readConfig('many'))?.level).toBe('NONE');
    const latest = (await readLatest(source)).map((each) => `${each.subject} ${each.version}`);
    expect(latest.sort()).toEqual(['a-value 1', 'many 120', 'shop/money 2']);
    const again = await importRegistry({ source, destination });
    expect(again).toEqual({ ...first, imported: 0, levels: 0 });
  }),
);

test('what cannot be copied or differs is reported, and the rest is copied', () =>
  withRegistry(async (destination) => {
    const { source } = sourceOf(
      [
        version('secret', 1, 1, { ruleSet: { domainRules: [{ type: 'ENCRYPT' }] } }),
        version('broken', 1, 2, { schema: '{' }),
        version('fine', 1, 3),
      ],
      'paged',
    );
    expect(await importRegistry({ source, destination })).toMatchObject({
      verified: 1,
      problems: [expect.stringContaining('rule set'), expect.stringContaining('broken (id 2)')],
    });
    await destination.delete('fine', null, false);
    const { problems } = await importRegistry({ source, destination });
    expect(problems).toContain('Version 1 of fine is soft-deleted only here');
  }));

test('a version that has another id here stops the import, and the error has the remedy', () =>
  withRegistry(async (destination) => {
    await destination.register('own', { schema: '"string"' });
    const { source } = sourceOf([version('own', 1, 7)], 'paged');
    await expect(importRegistry({ source, destination })).rejects.toThrow(
      /has id 1 here, not 7; if no record uses schema 1, delete that version/,
    );
  }));

test('an id that names another schema stops the import', () =>
  withRegistry(async (destination) => {
    const id = await destination.register('own', { schema: '"string"' });
    const { source } = sourceOf([version('other', 1, id)], 'paged');
    await expect(importRegistry({ source, destination })).rejects.toMatchObject({
      details: { errorCode: 40901 },
    });
    expect((await destination.readSchema(id)).schema).toBe('"string"');
  }));
