/** Restored records can be newer than the metadata, and an earlier point lacks later schemas. */
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import { findPoint, listSnapshots, loadPoint } from '../backup/restorePoints.ts';
import type { LoadedPoint } from '../backup/restorePoints.ts';
import { alterSubject } from '../state/schemas/alterSubject.ts';
import { planRestoration } from '../state/schemas/restoration.ts';
import { GLOBAL } from '../state/schemas/schemaTable.ts';

/** Adds the schemas of the cluster's newest backup. Damage there does not stop a restore. */
export async function addLaterSchemas(
  store: StoreReader,
  { clusterId, name, state }: LoadedPoint,
  logger: Logger,
): Promise<void> {
  const backups = await listSnapshots(store, clusterId);
  const newest = await findPoint(store, clusterId, backups, { beforeIndex: Infinity });
  if (newest === undefined || newest.name === name) return;
  const later = await loadPoint(store, newest).catch((error: unknown) => {
    if (!isWalrusError(error, 'CORRUPT_SEGMENT', 'UNSUPPORTED_VERSION', 'MALFORMED')) throw error;
    logger.log('warn', 'cannot read the schemas of the newest backup', { reason: error.message });
    return null;
  });
  if (later === null) return;
  const { schemas } = later.state;
  const subjects = [...schemas.subjects.keys()].filter((each) => each !== GLOBAL).sort();
  for (const command of planRestoration(
    schemas,
    state,
    subjects.map((each) => [each, each]),
  )) {
    const result = alterSubject(state, command);
    if (!result.ok) logger.log('warn', 'cannot restore a later schema', { reason: result.message });
  }
  state.schemas.nextId = schemas.nextId;
}
