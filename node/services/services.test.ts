/** A front end needs no authorization code: every method of every service checks its principal. */
import { beforeAll, expect, jest, test } from '@jest/globals';
import { isWalrusError } from '../../base/errors.ts';
import { SILENT } from '../../base/system/log.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { SecuredNode, math } from '../testing/securedNode.ts';
import { NO_METRICS } from '../metrics/metrics.ts';
import { AuditLog } from '../security/auditLog.ts';
import { Principal } from '../security/principal.ts';
import { securityOf } from '../security/security.ts';
import { SimClock, SimProcess } from '../sim/simProcess.ts';
import type { Backend } from './backend.ts';
import { Service } from './service.ts';
import { servicesOf } from './services.ts';

const NAME = { topic: 'orders', partition: 0 };
const REQUEST = {
  ...NAME,
  name: 'orders',
  group: 'readers',
  topics: [],
  offsets: [],
  partitions: [NAME],
  transactionalId: 'payer',
};
/** Methods that are open to everyone, and show only what the principal may see. */
const OPEN = [
  'produce.newProducer',
  'topics.list',
  'cluster.checkConfigReader',
  'mirrors.list',
  'mirrors.offsets',
  'traffic.describe',
  'groups.list',
  'queueAdmin.list',
  'queueAdmin.configured',
  'groups.listCoordinated',
  'transactions.list',
  'deadLetters.queueOf',
  'access.acceptsAcls',
  'access.isLimited',
  'access.operations',
  'schemas.isEnabled',
  'schemas.subjects',
  'schemas.list',
];
/** Methods that report a denial as a result, and have tests of their own. */
const DENYING_BY_RESULT = ['fetch.each', 'fetch.next', 'fetch.replicasIn', 'backups.isOffered'];
/** Who may read these depends on which schemas use them: see frontends/registry/access.test.ts. */
const DECIDED_BY_REFERENCES = [
  'schemas.outsideCheck',
  'schemas.schema',
  'schemas.usages',
  'schemas.version',
];

let node: SecuredNode;
beforeAll(async () => {
  node = await new SecuredNode('on').start();
});

function servicesWithoutBackend() {
  const parts = node.cluster.machines[0]!.parts!;
  const clock = new SimClock(node.cluster.scheduler, new SimProcess(), { offsetMs: 0 });
  const security = securityOf(
    parts,
    { clock, metrics: NO_METRICS },
    {
      mode: 'on',
      superUsers: [],
      scram: math,
      random: new SeededRandom(1),
      audit: new AuditLog(SILENT, clock),
    },
  );
  const peer = { remoteAddress: 'client:1', security: { certificateName: 'ann' } };
  const principal = new Principal(security, peer, {
    listener: null,
    resumed: jest.fn(),
    slowed: jest.fn(),
  });
  // Any use of this backend, except to count a denial, is a TypeError.
  const context = { ...parts, traffic: { failed: jest.fn() } };
  const services = servicesOf({ context } as unknown as Backend, security);
  return { services, principal };
}

test('a cached writer loses access when its ACL is removed', async () => {
  const { services, principal } = servicesWithoutBackend();
  node.allow('ann', [{ operation: 'Write', resource: 'topic', name: 'orders' }]);
  const writer = services.produce.writer(principal, 'orders');
  node.allow('ann', []);
  const batches = new Uint8Array(0);
  expect(() => writer.append({ ...NAME, acks: 'quorum', timeoutMs: 1, batches })).toThrow(
    'not authorized',
  );
  expect(() => writer.values()).toThrow('not authorized');
  await expect(writer.put(batches)).rejects.toThrow('not authorized');
});

test('a principal without ACLs learns of no replica in its zone', async () => {
  const { services, principal } = servicesWithoutBackend();
  expect(await services.fetch.replicasIn(principal, 'a', [NAME])).toEqual([undefined]);
});

test('a principal without ACLs is offered no restore', () => {
  const { services, principal } = servicesWithoutBackend();
  expect(services.backups.isOffered(principal)).toBe(false);
});

test('no service touches the backend for a principal without ACLs', async () => {
  const { services, principal } = servicesWithoutBackend();
  const outcomes = new Map<string, unknown>();
  for (const [name, service] of Object.entries(services)) {
    if (!(service instanceof Service)) continue;
    for (const method of Object.getOwnPropertyNames(Object.getPrototypeOf(service))) {
      const call = (Reflect.get(service, method) as (...all: unknown[]) => unknown).bind(
        service,
        principal,
      );
      if (method !== 'constructor') outcomes.set(`${name}.${method}`, await isDenied(call));
    }
  }
  const notDenied = [...outcomes].filter(([, denied]) => denied === false).map(([name]) => name);
  expect(notDenied.sort()).toEqual(
    [...OPEN, ...DENYING_BY_RESULT, ...DECIDED_BY_REFERENCES].sort(),
  );
  expect(outcomes.size).toBeGreaterThan(40);
});

/** The second argument of a method is a name or a request. */
async function isDenied(call: (...rest: unknown[]) => unknown): Promise<boolean> {
  const firsts = ['orders', REQUEST, { topics: ['orders'] }];
  const seconds = ['PutUser', REQUEST, [NAME]];
  const pairs = firsts.flatMap((first) => seconds.map((second) => [first, second]));
  for (const pair of pairs) {
    try {
      await call(...pair);
    } catch (error) {
      if (isWalrusError(error, 'NOT_AUTHORIZED')) return true;
    }
  }
  return false;
}
