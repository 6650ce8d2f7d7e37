/**
 * Kafka's frameworks, unchanged, against real nodes (docs/internals/testing.md). Each gets its own
 * cluster.
 */
import { messageOf } from '../../../base/errors.ts';
import { ServerProcess } from '../../launcher/serverProcess.ts';
import { ClientProcess } from '../clientProcess.ts';
import type { Run } from '../outcome.ts';
import { DEBEZIUM } from './debezium.ts';
import { FIRST_PROGRAMS } from './firstPrograms.ts';
import { FLINK } from './flink.ts';
import { FRANZ_GO } from './franzGo.ts';
import { MIGRATION } from './migration.ts';
import { MIRROR_MAKER } from './mirrorMaker.ts';
import { QUICK_STARTS } from './quickStarts.ts';
import { SCHEMA_REGISTRY } from './schemaRegistry.ts';
import { Site } from './site.ts';
import type { Trial } from './site.ts';
import { STREAMS } from './streams.ts';
import { USER_SECRET } from './userSecret.ts';

export const TRIALS: readonly Trial[] = [
  ...STREAMS,
  FIRST_PROGRAMS,
  QUICK_STARTS,
  DEBEZIUM,
  FLINK,
  MIGRATION,
  MIRROR_MAKER,
  FRANZ_GO,
  USER_SECRET,
  ...SCHEMA_REGISTRY,
];

export async function runFrameworks(run: Run, trials: readonly Trial[]): Promise<void> {
  for (const trial of trials) {
    const site = new Site(run, trial.name);
    const problems: string[] = [];
    const note = await trial.run(site).catch((error: unknown) => {
      problems.push(messageOf(error));
      return `see ${site.directory}`;
    });
    await ClientProcess.killAll();
    await site.cluster?.end();
    await ServerProcess.killAll();
    run.report({
      name: trial.name,
      note,
      problems: [...problems, ...(site.cluster?.failures ?? [])],
    });
  }
}
