/**
 * A run of its own (`--focus unwellHost`): one host has a lasting fault, and applications must make
 * progress during it (U1-U6).
 */
import { assertDefined } from '../../../base/assert.ts';
import { between, chance, pick } from '../../../base/system/random.ts';
import { diagnose } from '../../../doctor/diagnose.ts';
import { healthOf } from '../../services/admin/health.ts';
import { KafkaCaller } from '../bank/kafkaCaller.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { Violation } from '../history.ts';
import { reachLevel } from '../versionScenarios.ts';
import type { Machine, SimCluster } from '../simCluster.ts';
import { metadataLeader, shuffled } from '../stage.ts';
import { eventually } from '../store/administration.ts';
import { HOST_FAULTS } from './hostFaults.ts';
import type { HostFault, FaultTarget } from './hostFaults.ts';
import { Application } from './application.ts';
import { Verdicts, degradedIn } from './verdicts.ts';

const TOPIC = 'orders';
const PARTITION_COUNT = 6;
/** From this time into a fault on, no record may take longer than the next. */
const SETTLE_MS = 15_000;
const LATENCY_MS_MAX = 1000;
/** The shorter one ends before the requests time out that it has held. */
const FAULTS_MS = [22_000, 22_000, 45_000];
const DOCTOR_COUNT_MAX = 3;
const POLL_MS = 100;

/** Runs on a cluster that has not started. @throws {Violation} */
export async function runUnwellHost(world: BankWorld): Promise<void> {
  const { cluster, random } = world;
  await cluster.startAll();
  await reachLevel(cluster);
  await cluster.settled(new KafkaCaller(world).createTopic(TOPIC, PARTITION_COUNT, {}));
  const applications = Array.from(
    { length: PARTITION_COUNT },
    (_, partition) =>
      new Application(world, { topic: TOPIC, partition, log: `${TOPIC}-${partition}` }),
  );
  let isOver = false;
  const running = Promise.all(applications.map((each) => each.run(() => isOver)));
  await cluster.run(between(random, 3000, 6000));
  await endure(world, applications);
  await cluster.run(3000);
  isOver = true;
  await cluster.settled(running);
  await eventually(cluster, 'RightNodeDegraded', () =>
    degradedIn(cluster).length > 0 ? 'a node that is well stays degraded' : undefined,
  );
  for (const each of applications) await cluster.settled(each.check());
}

async function endure(
  { cluster, random }: BankWorld,
  applications: readonly Application[],
): Promise<void> {
  const [name, hostFault] = pick(random, Object.entries(HOST_FAULTS));
  const leader = assertDefined(metadataLeader(cluster), 'A calm cluster has a leader');
  const victim =
    (hostFault.targetsLeader ?? chance(random, 0.3)) ? leader : pick(random, cluster.machines);
  const others = shuffled(random, cluster.machines).filter((each) => each !== victim);
  const { blames = 'Victim', isIncurable = false } = hostFault;
  const blamed = {
    Victim: [victim],
    EitherEnd: [victim, others[0]],
    Nobody: [],
    Anyone: cluster.machines,
  }[blames];
  const fault = `${name} on node ${victim.nodeId}`;
  cluster.trace(null, `nemesis: ${fault}`);
  const heal = injectFault({ cluster, victim, others }, hostFault);
  const faultMs = pick(random, FAULTS_MS);
  const verdicts = new Verdicts(cluster);
  for (let elapsedMs = 0; elapsedMs < faultMs; elapsedMs += POLL_MS) {
    await cluster.run(POLL_MS);
    const when = `${elapsedMs} ms into ${fault}`;
    const wronged = degradedIn(cluster).find((each) => !blamed.some((one) => one === each));
    if (wronged !== undefined)
      throw new Violation('RightNodeDegraded', `node ${wronged.nodeId} is degraded ${when}`);
    verdicts.check(when);
    if (isIncurable && verdicts.degraded.size > 1)
      throw new Violation('RightNodeDegraded', `a second node is degraded in vain ${when}`);
    if (!isIncurable && elapsedMs >= SETTLE_MS) checkProgress(cluster, applications, when);
  }
  if (!isIncurable) await checkDiagnosis(cluster, victim, fault);
  heal();
}

function checkProgress(
  cluster: SimCluster,
  applications: readonly Application[],
  when: string,
): void {
  const dueMs = cluster.scheduler.nowMs - LATENCY_MS_MAX;
  for (const { pending, at } of applications) {
    if (pending !== null && pending.sinceMs < dueMs)
      throw new Violation('ProgressInFault', `a ${pending.step} of ${at.log} waits ${when}`);
  }
}

/** A new metadata leader may be due, so `doctor` gets a few attempts. */
async function checkDiagnosis(cluster: SimCluster, victim: Machine, fault: string): Promise<void> {
  const naming = new RegExp(
    `^Node ${victim.nodeId} is (degraded|down)|^The link .* ${victim.nodeId} `,
  );
  for (let count = 0; count < DOCTOR_COUNT_MAX; count += 1) {
    const { clock, parts } = metadataLeader(cluster) ?? {};
    const health = clock && parts && (await cluster.settled(healthOf({ clock, ...parts })));
    const findings = health ? diagnose(health.facts) : [];
    if (findings.some(({ what }) => naming.test(what))) return;
    await cluster.run(LATENCY_MS_MAX);
  }
  throw new Violation('SignalsTrue', `doctor does not name ${fault}`);
}

/** @returns what ends the fault. */
function injectFault(target: FaultTarget, { inject, rhythmMs }: HostFault): () => void {
  if (rhythmMs === undefined) return inject(target);
  const { scheduler } = target.cluster;
  const [badMs, goodMs] = rhythmMs;
  let isHealed = false;
  const relapse = (): void => {
    if (isHealed) return;
    scheduler.schedule(badMs, inject(target));
    scheduler.schedule(badMs + goodMs, relapse);
  };
  relapse();
  return () => (isHealed = true);
}
