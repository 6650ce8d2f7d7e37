/**
 * A run of its own (`--focus plannedOperations`): nothing fails, while an administrator works under
 * a queue with short jobs. No job runs twice (Q5), and leaders stop moving afterwards.
 */
import { assertDefined } from '../../../base/assert.ts';
import { SILENT } from '../../../base/system/log.ts';
import { between, chance, pick } from '../../../base/system/random.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { COUNT_DELAY_MS } from '../../controller/balance/movePolicy.ts';
import { shareLeaderOf } from '../../coordinators/shares/shareLeader.ts';
import { allPartitions } from '../../tiering/partitions.ts';
import { leaveInOrder } from '../../start/orderlyStop.ts';
import { type BankWorld, KafkaCaller } from '../bank/kafkaCaller.ts';
import { CALM_MS_MAX } from '../calm.ts';
import { Violation } from '../history.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { shuffled } from '../stage.ts';
import { Actors } from './actors.ts';
import { JOB_PARTITIONS, type Job, JobQueue } from './jobQueue.ts';

const JOB_MS_MAX = 1500;
/** The default `shutdownTimeout`. */
const SHUTDOWN_MS = 10_000;
/** Leaders may move for this long after the last operation, and must then stay for a while. */
const MOVING_MS_MAX = 3 * COUNT_DELAY_MS;
const STILL_MS = 2 * COUNT_DELAY_MS;
const POLL_MS = 100;
const SLOW_PACE_MS = 2000;

/** Runs on a cluster that has not started. @throws {Violation} */
export async function runPlannedOperations(world: BankWorld): Promise<void> {
  const { cluster, random } = world;
  await startMachines(cluster, cluster.machines.slice(0, -1));
  await cluster.run(3000);
  const actors = new Actors(world);
  const queue = new JobQueue(actors);
  await cluster.settled(queue.setUp({}));
  let isOver = false;
  const working = runJobs(actors, queue, () => isOver);
  const operations = shuffled(random, [createTopics, scaleOut, drain, evacuate, roll]);
  for (const operate of [...operations, ...shuffled(random, [deleteTopics, decommission])]) {
    await cluster.run(chance(random, 0.05) ? COUNT_DELAY_MS : between(random, 500, 3000));
    cluster.trace(null, `administrator: ${operate.name}`);
    await operate(actors);
  }
  actors.paceMs = SLOW_PACE_MS;
  await checkLeadersSettle(cluster);
  isOver = true;
  await cluster.settled(working);
}

async function runJobs(actors: Actors, queue: JobQueue, isOver: () => boolean): Promise<void> {
  const produced = new Set<string>();
  const started = new Set<string>();
  const handle = async ({ record, send }: Job): Promise<void> => {
    if (started.has(record)) throw new Violation('JobsRunOnce', `job ${record} runs again`);
    started.add(record);
    await actors.idle(1, JOB_MS_MAX);
    if (!(await actors.persist(() => send('accept'))))
      actors.world.cluster.trace(null, `the outcome of job ${record} is not confirmed`);
  };
  const producers = JOB_PARTITIONS.map((partition) =>
    actors.repeat(isOver, async () => {
      for (const record of await queue.produce(partition, ['a', 'b'])) produced.add(record);
      await actors.idle(0, 3 * actors.paceMs);
    }),
  );
  await queue.work(Promise.all(producers), handle);
  actors.world.cluster.trace(null, `${started.size} jobs have run`);
  const missed = [...produced].find((record) => !started.has(record));
  if (missed !== undefined) throw new Violation('JobsFinish', `job ${missed} has not run`);
}

async function startMachines(cluster: SimCluster, machines: readonly Machine[]): Promise<void> {
  for (const machine of machines) cluster.start(machine);
  await cluster.runUntil(() => machines.every(({ isServing }) => isServing), CALM_MS_MAX);
}

function servingIn({ machines }: SimCluster): Machine[] {
  return machines.filter(({ isServing }) => isServing);
}

const OTHER_TOPICS = Array.from({ length: 8 }, (_, index) => `other-${index}`);

async function createTopics(actors: Actors): Promise<void> {
  const created = OTHER_TOPICS.map((name) =>
    actors.createTopic(name, between(actors.random, 1, 3)),
  );
  await actors.world.cluster.settled(Promise.all(created));
}

async function deleteTopics({ world }: Actors): Promise<void> {
  const topicNames = OTHER_TOPICS.filter(() => chance(world.random, 0.5));
  await world.cluster.settled(
    new KafkaCaller(world).call(KAFKA_APIS.DeleteTopics, 5, { topicNames }),
  );
}

function scaleOut({ world: { cluster } }: Actors): Promise<void> {
  return startMachines(cluster, cluster.machines.slice(-1));
}

async function drain({ world: { cluster, random } }: Actors): Promise<void> {
  const parts = assertDefined(pick(random, servingIn(cluster)).parts, 'The machine serves');
  parts.drain.begin();
  await cluster.runUntil(() => parts.drain.status().isDrained, CALM_MS_MAX);
  await cluster.run(between(random, 0, 3000));
  parts.drain.end();
}

/** A topic with one replica leaves a node, which stays cordoned until the nodes restart. */
async function evacuate(actors: Actors): Promise<void> {
  const { cluster, random } = actors.world;
  const topics = [{ name: 'scratch', numPartitions: 6, replicationFactor: 1 }];
  await cluster.settled(new KafkaCaller(actors.world).call(KAFKA_APIS.CreateTopics, 5, { topics }));
  const { nodeId } = pick(random, servingIn(cluster));
  const evacuators = servingIn(cluster).flatMap(({ parts }) => parts?.controller.evacuator ?? []);
  for (const evacuator of evacuators) evacuator.request([nodeId]);
  await cluster.runUntil(
    () => evacuators.some(({ progress }) => progress[0]?.remaining === 0),
    CALM_MS_MAX,
  );
}

/** SIGTERM and a new start, for one node after the other. */
async function roll({ world: { cluster, clients, random } }: Actors): Promise<void> {
  for (const machine of shuffled(random, servingIn(cluster))) {
    const clock = assertDefined(machine.clock, 'The machine runs');
    const server = clients.servers.get(machine) ?? null;
    cluster.trace(machine, 'is told to stop');
    await cluster.settled(
      leaveInOrder({ clock, logger: SILENT, parts: machine.parts, server }, SHUTDOWN_MS),
    );
    cluster.kill(machine);
    await cluster.run(between(random, 100, 3000));
    await startMachines(cluster, [machine]);
    await cluster.run(between(random, 500, 2000));
  }
}

/** The nemesis brings the node back with an empty disk, which is another scale-out. */
async function decommission(actors: Actors): Promise<void> {
  const { cluster, random } = actors.world;
  const machine = pick(random, cluster.machines);
  const { nodeId, node } = machine;
  await cluster.settled(
    actors.persist(() => actors.ask(APIS.DecommissionNode, { nodeId, isLeaving: true })),
  );
  await cluster.runUntil(() => machine.node !== node && machine.isServing, CALM_MS_MAX);
}

async function checkLeadersSettle(cluster: SimCluster): Promise<void> {
  const parts = assertDefined(cluster.machines[0]?.parts, 'The machine runs');
  let before = '';
  let movedMs = 0;
  for (let elapsedMs = 0; elapsedMs < movedMs + STILL_MS; elapsedMs += POLL_MS) {
    const leaders = [...allPartitions(parts.metadata.state)]
      .map(({ at }) => shareLeaderOf(parts, at))
      .join();
    if (leaders !== before) {
      cluster.trace(null, `the leaders are ${leaders}`);
      before = leaders;
      movedMs = elapsedMs;
    }
    if (movedMs > MOVING_MS_MAX)
      throw new Violation('LeadersSettle', `a leader moves ${movedMs} ms after the last operation`);
    await cluster.run(POLL_MS);
  }
}
