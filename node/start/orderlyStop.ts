/** What a stopping node does before it closes anything. */
import { sleep } from '../../base/system/clock.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import { NOTICE_MS } from '../segments/lead/drain.ts';
import type { NodeParts } from './nodeParts.ts';
import { Shutdown } from './shutdown.ts';

/** How often it checks whether other nodes lead its segments. */
const HANDOVER_CHECK_MS = 20;
/** The part of its time that it may spend waiting for the jobs of Kafka workers. */
const JOBS_RATIO = 0.5;
/** The part of its time by which the notice to Kafka clients ends. */
const NOTICE_RATIO = 0.7;

interface StoppingNode {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly parts: NodeParts | null;
  readonly server: {
    connectionCounts(): { readonly kafka: number };
    drain(withinMs: number): Promise<void>;
  } | null;
  /** Stops accepting clients. */
  readonly closePorts?: () => Promise<void>;
}

/** Answers what is under way, and hands over what the node leads, if there are other nodes. */
export async function leaveInOrder(
  { clock, logger, parts, server, closePorts }: StoppingNode,
  timeoutMs: number,
): Promise<void> {
  const shutdown = new Shutdown(clock, logger);
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const leftMs = (): number => deadlineMs - clock.monotonicMs();
  parts?.drain.begin();
  while (parts?.drain.isAwaitingJobs === true && leftMs() > timeoutMs * (1 - JOBS_RATIO))
    await sleep(clock, HANDOVER_CHECK_MS);
  parts?.drain.beginStop();
  const isGivingNotice = (): boolean =>
    parts?.drain.hasSuccessor === true &&
    parts.drain.durationMs < NOTICE_MS &&
    (server?.connectionCounts().kafka ?? 0) > 0;
  while (isGivingNotice() && leftMs() > timeoutMs * (1 - NOTICE_RATIO))
    await sleep(clock, HANDOVER_CHECK_MS);
  await closePorts?.();
  await shutdown.step('finishing requests', leftMs(), async () => server?.drain(leftMs()));
  await shutdown.step('handing segments over', leftMs(), async () => {
    while (parts?.drain.isHandingOver === true && leftMs() > 0)
      await sleep(clock, HANDOVER_CHECK_MS);
  });
  await shutdown.step('handing the metadata over', leftMs(), async () =>
    parts?.drain.handOverMetadata(),
  );
}
