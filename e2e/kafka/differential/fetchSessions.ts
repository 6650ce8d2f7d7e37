/** Incremental fetch sessions (KIP-227), on one connection. */
import { batchOf } from '../batches.ts';
import { Wire } from '../wire.ts';
import type { Request } from '../wire.ts';
import { TIMEOUT_MS } from './session.ts';
import type { Session } from './session.ts';

type Fetch = (
  shown: string,
  sessionEpoch: number,
  request?: Request<'Fetch'>,
  version?: number,
) => Promise<void>;

/** Runs the scenario. Session ids differ, so it compares only whether there is one. */
export async function fetchSessions(session: Session): Promise<void> {
  const wire = new Wire();
  let sessionId = 0;
  const fetch: Fetch = async (shown, sessionEpoch, request = {}, version = 12) => {
    const sent = { sessionId, sessionEpoch, minBytes: 1, maxWaitMs: 400, ...request };
    const response = await wire.send(session.target.addresses[0] ?? '', 'Fetch', version, sent);
    if (response.sessionId !== 0) sessionId = response.sessionId;
    const partitions = response.responses.flatMap((topic) =>
      topic.partitions.map((each) => ({ ...each, records: (each.records?.length ?? 0) > 0 })),
    );
    const view = (): unknown => ({
      errorCode: response.errorCode,
      hasSession: response.sessionId !== 0,
      partitions,
    });
    session.record('Fetch', sent, response, { version, shown, view });
  };
  await script(session, fetch).finally(() => wire.close());
}

async function script(session: Session, fetch: Fetch): Promise<void> {
  const topic = `${session.prefix}-wide`;
  await session.createTopic(topic, 3);
  const produce = (index: number): Promise<unknown> => {
    const partitionData = [{ index, records: batchOf([{ timestampMs: 1, value: 'v' }]) }];
    return session.send('Produce', {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name: topic, partitionData }],
    });
  };
  const at = (fetchOffset: number, ...numbers: number[]): Request<'Fetch'> => ({
    topics: [
      {
        topic,
        partitions: numbers.map((partition) => ({
          partition,
          fetchOffset,
          partitionMaxBytes: 1000,
        })),
      },
    ],
  });
  const forget = (...partitions: number[]): Request<'Fetch'> => ({
    forgottenTopicsData: [{ topic, partitions }],
  });
  await fetch('an epoch without a session', 1, at(0, 0));
  await fetch('open', 0, at(0, 0, 1));
  await fetch('idle', 1);
  await produce(1);
  await fetch('a new record', 2);
  await fetch('the same offset', 3);
  await fetch('move', 4, at(1, 1));
  await fetch('an old epoch', 4);
  await fetch('a negative epoch', -2);
  await fetch('topic ids', 5, {}, 13);
  await fetch('add', 5, at(0, 2));
  await fetch('out of range', 6, at(9, 2));
  await fetch('the error again', 7);
  await fetch('in range', 8, at(0, 2));
  await produce(0);
  await fetch('forget', 9, forget(0, 7));
  const topics = [{ name: topic, partitions: [{ partitionIndex: 1, offset: 1 }] }];
  await session.send('DeleteRecords', { topics, timeoutMs: TIMEOUT_MS });
  await session.settle();
  await fetch('a new log start', 10);
  await fetch('an unknown partition', 11, at(0, 7));
  await fetch('forget all', 12, forget(1, 2, 7));
  await fetch('after the last partition', 13);
  await fetch('open without partitions', 0);
  await fetch('open again', 0, at(0, 0));
  await fetch('close', -1, at(0, 0));
  await fetch('after the close', 1);
}
