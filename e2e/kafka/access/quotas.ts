/** Sets a low or a high quota on random entities, and observes which clients are throttled. */
import { entitiesByPrecedence } from '../../../base/access/quotaEntities.ts';
import { SeededRandom, between, pick } from '../../../base/system/random.ts';
import { entityOf, partsOf } from '../../../protocol/kafka/quotaEntities.ts';
import { batchOf } from '../batches.ts';
import { credentialOf } from '../differential/userScenarios.ts';
import { Wire } from '../wire.ts';
import { ALL_ACLS, MARKER, PASSWORD, TIMEOUT_MS } from './sides.ts';
import type { Side } from './sides.ts';

const KEY = 'producer_byte_rate';
const LOW = 65_536;
const HIGH = 2 ** 39;
/** More than either system lets a client burst at the low rate. */
const RECORDS = batchOf([{ timestampMs: 1, value: 'x'.repeat(3 * LOW) }]);
const FILTERS = [[], ['user'], ['client-id'], ['user', 'client-id']].flatMap((types) =>
  [1, 2].flatMap((matchType) =>
    [true, false].map((strict) => ({
      strict,
      components: types.map((entityType) => ({ entityType, matchType, match: null })),
    })),
  ),
);

/** Returns the outcome for each client, and what each filter finds. */
export async function observeQuotas(side: Side, seed: number): Promise<Map<string, string>> {
  const random = new SeededRandom(seed);
  // New names, because Kafka averages a rate over the time since a client's earlier requests.
  const users = [`ann-${seed}`, `bob-${seed}`] as const;
  const ids = [`app-${seed}`, `job-${seed}`] as const;
  await side.send('AlterUserScramCredentials', 0, {
    upsertions: users.map((name) => credentialOf(name, PASSWORD)),
  });
  const entries = entitiesByPrecedence([users[0]], ids[0])
    .map(partsOf)
    .map((entity) => ({
      entity,
      ops: [{ key: KEY, value: pick(random, [LOW, HIGH]), remove: between(random, 1, 5) > 2 }],
    }));
  await side.send('DeleteAcls', 3, { filters: [ALL_ACLS] });
  await side.send('CreateAcls', 3, {
    creations: [{ ...MARKER, resourceName: '*', principal: 'User:*' }],
  });
  await side.send('AlterClientQuotas', 1, { entries });
  await side.settle();
  const seen = new Map<string, string>();
  for (const filter of FILTERS) {
    const found = (await side.send('DescribeClientQuotas', 1, filter)).entries ?? [];
    const texts = found.map(({ entity, values }) => JSON.stringify([entityOf(entity), values]));
    seen.set(JSON.stringify(filter), texts.sort().join());
  }
  const clients = users.flatMap((user) => ids.map((id) => [user, id] as const));
  const outcomes = clients.map(async ([user, clientId]) => {
    const wire = new Wire({ user, password: PASSWORD }, { clientId });
    const request = {
      acks: 1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name: 'a', partitionData: [{ records: RECORDS }] }],
    };
    const { throttleTimeMs } = await wire.send(
      side.addressOf('SASL_PLAINTEXT'),
      'Produce',
      9,
      request,
    );
    wire.close();
    seen.set(`${user} as ${clientId}`, throttleTimeMs > 0 ? 'throttled' : 'allowed');
  });
  await Promise.all(outcomes);
  return seen;
}
