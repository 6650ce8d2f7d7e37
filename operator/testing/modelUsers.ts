/**
 * The users and ACLs of model clusters, as the client library shows them to one operator.
 */
import { type Acl, aclProblem } from '../../base/access/access.ts';
import { WalrusError } from '../../base/errors.ts';
import type { UserQuotas } from '../../client/index.ts';
import { MAX_ACLS_PER_COMMAND } from '../../node/state/limits.ts';
import type { ClientAccess } from '../observe/clusterAccess.ts';
import type { UserClient } from '../observe/userClient.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { modelConnection } from './modelConnection.ts';
import type { ConnectingWorld } from './modelConnection.ts';

interface Access {
  /** Passwords, by the name of the user. */
  readonly passwords: Map<string, string>;
  acls: readonly Acl[];
  readonly limits: Map<string, UserQuotas['quotas']>;
}

/** Of all clusters: they outlive operators. */
export class ModelUsers {
  readonly #clusters = new Map<ModelNodes, Access>();

  of(nodes: ModelNodes): Access {
    return this.#clusters.getOrInsertComputed(nodes, () => ({
      passwords: new Map(),
      acls: [],
      limits: new Map(),
    }));
  }

  /** A connection of one process. */
  connect(
    addresses: readonly string[],
    world: ConnectingWorld & Pick<ClientAccess, 'credentials'>,
    onAct: (what: string, nodes: ModelNodes) => void,
  ): UserClient {
    const askNodes = modelConnection(addresses, world);
    const ask = <T>(answer: (access: Access) => T): Promise<T> =>
      askNodes((nodes) => answer(this.of(nodes)));
    const act = (
      what: string,
      action: (access: Access, nodes: ModelNodes) => void,
    ): Promise<void> =>
      askNodes((nodes) => {
        onAct(what, nodes);
        action(this.of(nodes), nodes);
      });
    const isSame = (a: object, b: object): boolean => JSON.stringify(a) === JSON.stringify(b);
    return {
      abort: () => undefined,
      admin: {
        listTopics: async () => {
          const { user = '', password } = world.credentials ?? {};
          if (await ask(({ passwords }) => passwords.get(user) === password)) return [];
          throw new WalrusError('AUTHENTICATION_FAILED', 'Wrong user name or password');
        },
        listUsers: () => ask(({ passwords }) => [...passwords.keys()].sort()),
        listAcls: () => ask(({ acls }) => acls),
        listUserQuotas: () =>
          ask(({ limits }) => [...limits].map(([user, each]) => ({ user, quotas: each }))),
        upsertUser: ({ name, password }) =>
          act(`put user ${name}`, ({ passwords }, nodes) => {
            passwords.set(name, password);
            nodes.generated.set(name, false);
          }),
        deleteUser: (name) =>
          act(`delete user ${name}`, ({ passwords }, nodes) => {
            passwords.delete(name);
            nodes.generated.delete(name);
          }),
        alterAcls: ({ add = [], remove = [] }) =>
          act('alter rules', (access) => {
            if (add.length + remove.length > MAX_ACLS_PER_COMMAND)
              throw new WalrusError('TOO_LARGE', 'Cannot change so many ACLs');
            const [problem] = add.flatMap((acl) => aclProblem(acl as Acl) ?? []);
            if (problem !== undefined) throw new WalrusError('INVALID_CONFIG', problem);
            const left = access.acls.filter((acl) => !remove.some((each) => isSame(each, acl)));
            access.acls = [...left, ...(add as readonly Acl[])];
          }),
        alterUserQuotas: (user, changes) =>
          act(`limit user ${user}`, ({ limits }) => {
            const all = Object.entries({ ...limits.get(user), ...changes });
            const set = all.filter(([, value]) => value !== null);
            limits.set(user, Object.fromEntries(set));
          }),
      },
    };
  }
}
