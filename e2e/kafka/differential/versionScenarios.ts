/** Request versions that the random sequences do not reach. */
import { errorsIn } from './normalize.ts';
import type { Scenario } from './scenario.ts';
import { TIMEOUT_MS, scripted } from './session.ts';
import type { Session } from './session.ts';

export const VERSION_SCENARIOS: readonly Scenario[] = [
  scripted('version-batched-transactions', batchedTransactions),
];

async function batchedTransactions(session: Session): Promise<void> {
  const { prefix } = session;
  for (const keyType of [0, 1]) {
    const request = { keyType, coordinatorKeys: [prefix] };
    await session.observe('FindCoordinator', request, { version: 6, view: errorsIn });
  }
  const other = `${prefix}-other`;
  await session.createTopic(other);
  for (const version of [4, 5]) {
    const transactionalId = `${prefix}-${version}`;
    const init = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
    await session.send('InitProducerId', init);
    const { producerId, producerEpoch } = await session.send('InitProducerId', init);
    const topicsOf = (...names: string[]) => names.map((name) => ({ name, partitions: [0] }));
    const steps = [
      { verifyOnly: true },
      { topics: topicsOf(prefix, 'missing') },
      {},
      { verifyOnly: true, topics: topicsOf(prefix, other) },
      { verifyOnly: true, topics: topicsOf(prefix, 'missing') },
      { verifyOnly: true, producerEpoch: 0 },
      { verifyOnly: true, transactionalId: 'missing' },
      { producerEpoch: 0 },
    ];
    for (const shown of steps) {
      const transactions = [
        { transactionalId, producerId, producerEpoch, topics: topicsOf(prefix), ...shown },
      ];
      await session.observe('AddPartitionsToTxn', { transactions }, { version, shown });
    }
  }
}
