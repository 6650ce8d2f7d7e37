/** Runs the trials of producer state, and shows that they find each planted bug (ADR 0191). */
import { execFile } from 'node:child_process';
import { expect, test } from '@jest/globals';
import type { SourceChange } from '../../../base/testing/plant.ts';
import { STATE_TRIALS } from '../../replication/testing/producerTrials.ts';
import { CLUSTER_TRIALS } from '../../frontends/testing/producerTrials.ts';

const ROOT = process.cwd();
const PROCESS_MS_MAX = 180_000;
const STATES = 'node/replication/producerStates.ts';
const EVICTION = 'node/replication/producerEviction.ts';
const IDS = 'node/log/append/producerIds.ts';

/** Expressions in the code, what is there instead, and how the name of the trial begins. */
const BUGS: Readonly<Record<string, SourceChange & { readonly trial: string }>> = {
  EvictedTooSoon: {
    file: EVICTION,
    find: 'Math.min(idleBelow, keptFrom)',
    replace: 'keptFrom',
    trial: 'a producer stays',
  },
  NeverEvicted: {
    file: EVICTION,
    find: 'idleBelow === undefined',
    replace: 'true',
    trial: 'nothing accumulates',
  },
  EvictedWalrusProducerAccepted: {
    file: STATES,
    find: 'batch.producerId >= rejectedBelow',
    replace: 'true',
    trial: 'an evicted Walrus',
  },
  KafkaIdRejectsOthers: {
    file: EVICTION,
    find: 'producerId < KAFKA_PRODUCER_ID_MIN',
    replace: 'true',
    trial: 'an evicted Walrus',
  },
  MadeUpIdRejectsOthers: {
    file: EVICTION,
    find: 'Math.min(kept.rejectedBelow, nextProducerId)',
    replace: 'kept.rejectedBelow',
    trial: 'a made-up id',
  },
  ResumedUnconfirmed: {
    file: STATES,
    find: 'this.#confirms(batch)',
    replace: 'true',
    trial: 'an evicted Kafka',
  },
  LaterBatchConfirms: {
    file: 'node/replication/producerResumptions.ts',
    find: 'distance > 0',
    replace: 'false',
    trial: 'an evicted Kafka',
  },
  FirstBatchSkipped: {
    file: STATES,
    find: 'serialOf(batch.producerId) >= resumableBelow',
    replace: 'false',
    trial: 'a new Kafka',
  },
  RecreatedTopicRejects: {
    file: EVICTION,
    find: 'snapshot.checkpoints.length === 0',
    replace: 'false',
    trial: 'a producer continues',
  },
  SnapshotBeforeLevel: {
    file: STATES,
    find: 'featureLevel >= MANY_PRODUCERS_LEVEL',
    replace: 'true',
    trial: 'below level 3',
  },
  IdRangeBeforeLevel: {
    file: IDS,
    find: 'this.#metadata.metadata.featureLevel',
    replace: '3',
    trial: 'in a mixed',
  },
  StaleIdBlock: {
    file: IDS,
    find: 'this.#clock.monotonicMs() - this.#allocatedMs',
    replace: '0',
    trial: 'in a mixed',
  },
  NeededSnapshotDropped: {
    file: 'node/segments/lead/producerCleanup.ts',
    find: 'from + index < fallback',
    replace: 'true',
    trial: 'a large state',
  },
  EndedLeaderKept: {
    file: 'node/replication/segmentLeader.ts',
    find: 'this.#replica.onDurable(null)',
    replace: 'null',
    trial: 'memory',
  },
  SnapshotNotSynced: {
    file: 'node/storage/snapshotFiles.ts',
    find: 'file.sync()',
    replace: 'null',
    trial: 'a large state',
  },
};

/** All are planted in one process, which turns them on one by one. */
const PROGRAM = `
  const bugs = ${JSON.stringify(Object.entries(BUGS))};
  const { plant } = await import('${ROOT}/base/testing/plant.ts');
  const check = plant(bugs.map(([name, { file, find, replace }]) => {
    const isOn = 'globalThis.planted === ' + JSON.stringify(name);
    return { file, find, replace: '(' + isOn + ' ? ' + replace + ' : ' + find + ')' };
  }));
  const { STATE_TRIALS } = await import('${ROOT}/node/replication/testing/producerTrials.ts');
  const { CLUSTER_TRIALS } = await import('${ROOT}/node/frontends/testing/producerTrials.ts');
  check();
  const trials = Object.entries({ ...STATE_TRIALS, ...CLUSTER_TRIALS });
  const outcome = (run, field) => Promise.try(run).then(() => 'holds', (error) => error[field]);
  for (const [name, run] of trials) console.log(name + ': ' + await outcome(run, 'stack'));
  for (const [name, { trial }] of bugs) {
    globalThis.planted = name;
    const [, run] = trials.find(([each]) => each.startsWith(trial));
    console.log(name + ': ' + await outcome(run, 'code'));
  }`;

test(
  'the rules of producer state hold, and every planted bug is found',
  async () => {
    const output = await new Promise<string>((resolve) => {
      const args = [
        '--disable-warning=ExperimentalWarning',
        '--input-type=module',
        '--eval',
        PROGRAM,
      ];
      execFile(process.execPath, args, (_error, stdout, stderr) => resolve(stdout + stderr));
    });
    expect(output.trim().split('\n')).toEqual([
      ...Object.keys({ ...STATE_TRIALS, ...CLUSTER_TRIALS }).map((name) => `${name}: holds`),
      ...Object.keys(BUGS).map((name) => `${name}: ERR_ASSERTION`),
    ]);
  },
  PROCESS_MS_MAX,
);
