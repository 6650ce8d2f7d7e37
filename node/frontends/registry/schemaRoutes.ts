/** The routes for schemas, subjects and versions. */
import { SCHEMA_ID_MAX } from '../../../base/schemas/limits.ts';
import { topicOfSubject } from '../../../base/schemas/subjects.ts';
import { SCHEMA_TYPES } from '../../../base/schemas/types.ts';
import type { SchemaVersion } from '../../../base/schemas/types.ts';
import type { IdentifiedSchema } from '../../services/schemas/storedSchemas.ts';
import {
  isId,
  malformed,
  readCount,
  readDefinition,
  readFlag,
  readId,
  readList,
  readObject,
  readOptions,
  readPrefix,
  readSelector,
  readSubject,
  readUnregistered,
} from './parameters.ts';
import { RawText } from './route.ts';
import type { RegistryCall, Routes } from './route.ts';

/** How many schemas a list has by default, as in Confluent's registry. */
const DEFAULT_SCHEMA_LIMIT = 1000;
const IMPORT_COUNT_MAX = 100;

export const SCHEMA_ROUTES: Routes = {
  'GET /': () => ({}),
  'GET /contexts': () => ['.'],
  // At an error, Confluent's JavaScript client tries its other URLs, and fails with the last one.
  'GET /associations/resources/*/*': () => [],
  'GET /schemas/types': () => SCHEMA_TYPES,
  'GET /schemas': ({ schemas, principal, query }) =>
    schemas.list(principal, {
      ...readOptions(query),
      prefix: readPrefix(query),
      offset: readCount(query, 'offset', 0),
      limit: readCount(query, 'limit', DEFAULT_SCHEMA_LIMIT),
      isLatestOnly: readFlag(query, 'latestOnly'),
    }),
  'GET /schemas/ids/*': (call, id) => getSchema(call, readId(id)),
  'GET /schemas/ids/*/schema': async (call, id) =>
    new RawText((await getSchema(call, readId(id))).schema),
  'GET /schemas/guids/*': getSchema,
  'GET /schemas/ids/*/versions': async ({ schemas, principal, query }, id) =>
    takePage(query, await schemas.usages(principal, readId(id), readOptions(query))),
  'GET /schemas/ids/*/subjects': async ({ schemas, principal, query }, id) => {
    const usages = await schemas.usages(principal, readId(id), readOptions(query));
    return takePage(query, [...new Set(usages.map(({ subject }) => subject))]);
  },

  'GET /subjects': async ({ schemas, principal, query }) =>
    takePage(
      query,
      await schemas.subjects(principal, { ...readOptions(query), prefix: readPrefix(query) }),
    ),
  'POST /subjects/*': (call, subject) =>
    call.schemas.lookup(
      call.principal,
      readSubject(subject),
      readDefinition(call.body()),
      readOptions(call.query),
    ),
  'DELETE /subjects/*': ({ schemaChanges, principal, query }, subject) =>
    schemaChanges.delete(principal, readSubject(subject), null, readFlag(query, 'permanent')),
  'GET /subjects/*/versions': async ({ schemas, principal, query }, subject) =>
    takePage(query, await schemas.versions(principal, readSubject(subject), readOptions(query))),
  'POST /subjects/*/versions': register,
  'GET /subjects/*/versions/*': getVersion,
  'GET /subjects/*/versions/*/schema': async (call, subject, version) =>
    new RawText((await getVersion(call, subject, version)).schema),
  'GET /subjects/*/versions/*/referencedby': async (
    { schemas, principal, query },
    subject,
    version,
  ) =>
    takePage(
      query,
      await schemas.referrers(principal, readSubject(subject), readSelector(version)),
    ),
  'DELETE /subjects/*/versions/*': async (
    { schemaChanges, principal, query },
    subject,
    version,
  ) => {
    const isPermanent = readFlag(query, 'permanent');
    return (
      await schemaChanges.delete(
        principal,
        readSubject(subject),
        readSelector(version),
        isPermanent,
      )
    )[0];
  },

  'POST /compatibility/subjects/*/versions': checkCompatibility,
  'POST /compatibility/subjects/*/versions/*': checkCompatibility,

  'POST /walrus/ids': async (call) => {
    const { throughId } = call.body();
    if (throughId !== 0 && !isId(throughId))
      throw malformed(`throughId must be 0 to ${SCHEMA_ID_MAX}`);
    return { nextId: await call.schemaChanges.reserveIds(call.principal, throughId) };
  },
  'POST /walrus/import': importVersions,
};

function takePage<Item>(query: URLSearchParams, items: readonly Item[]): Item[] {
  const offset = readCount(query, 'offset', 0);
  return items.slice(offset, offset + readCount(query, 'limit', Infinity));
}

function getSchema(
  { schemas, principal, query }: RegistryCall,
  name: number | string,
): Promise<IdentifiedSchema> {
  // Confluent's deserializers name the subject of the record's topic.
  const topic = topicOfSubject(query.get('subject') ?? '');
  return schemas.schema(principal, name, { ...readOptions(query), topic });
}

function getVersion(
  { schemas, principal, query }: RegistryCall,
  subject: string,
  version: string,
): Promise<SchemaVersion> {
  return schemas.version(
    principal,
    readSubject(subject),
    readSelector(version),
    readOptions(query),
  );
}

async function register(call: RegistryCall, name: string): Promise<SchemaVersion> {
  const { schemaChanges, principal } = call;
  const subject = readSubject(name);
  const body = call.body();
  const definition = readDefinition(body);
  const { id, version } = isId(body['id'])
    ? await schemaChanges.import(
        principal,
        {
          ...definition,
          subject,
          id: body['id'],
          ...(isId(body['version']) && { version: body['version'] }),
        },
        { needsImportMode: true },
      )
    : await schemaChanges.register(principal, subject, definition);
  return { subject, version, ...(await getSchema(call, id)) };
}

async function checkCompatibility(
  call: RegistryCall,
  subject: string,
  version?: string,
): Promise<{ is_compatible: boolean; messages?: string[] }> {
  const selector = version === undefined ? null : readSelector(version);
  const body = call.body();
  const definition = { ...readDefinition(body), unregistered: readUnregistered(body) };
  const messages = await call.schemas.check(
    call.principal,
    readSubject(subject),
    definition,
    selector,
  );
  return {
    is_compatible: messages.length === 0,
    ...(readFlag(call.query, 'verbose') && { messages }),
  };
}

async function importVersions(
  call: RegistryCall,
): Promise<{ imported: number; unchanged: number }> {
  const versions = readList(call.body()['versions'], 'versions', IMPORT_COUNT_MAX).map(readVersion);
  let imported = 0;
  for (const version of versions) {
    const { isChanged } = await call.schemaChanges.import(call.principal, version, {
      needsImportMode: false,
    });
    if (isChanged) imported += 1;
  }
  return { imported, unchanged: versions.length - imported };
}

function readVersion(value: unknown): SchemaVersion {
  const given = readObject(value, 'a version');
  const { subject, version, id, guid, deleted } = given;
  if (!isId(id) || !isId(version)) throw malformed(`an id or a version is 1 to ${SCHEMA_ID_MAX}`);
  return {
    ...readDefinition(given),
    subject: readSubject(subject),
    version,
    id,
    deleted: deleted === true,
    ...(typeof guid === 'string' && { guid }),
  };
}
