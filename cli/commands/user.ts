/** `walrus user ...`. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { nearest } from '../../base/text/nearest.ts';
import { USER_QUOTAS } from '../../base/access/quotas.ts';
import { WalrusError } from '../../client/index.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { argumentOf, textOf } from '../command.ts';
import { numberFlags, numbersOf } from '../parsing/numberFlags.ts';
import { PASSWORD_FLAGS, PASSWORD_NOTE, newPassword } from '../input/newPassword.ts';
import { UsageError } from '../parsing/usageError.ts';
import { clientQuotaRows, quotaRows, quotaRowsOf } from '../output/quotas.ts';
import { counted } from '../parsing/values.ts';
import { YES_FLAG, confirmEffects } from '../destructive/confirm.ts';
import { userDeletionEffects } from '../destructive/effects.ts';

const NAME = { name: 'USER', description: 'the user name' };

export const userCreate: CommandBody = {
  args: [NAME],
  flags: PASSWORD_FLAGS,
  notes: [
    PASSWORD_NOTE,
    'A new user has only the ACLs that name it or `*`: see `walrus acl allow`.',
  ],
  async run(context) {
    const name = argumentOf(context, 0);
    const { admin } = await context.client();
    if ((await admin.listUsers()).includes(name)) {
      const advice = `to change the password, use walrus user password`;
      throw new Error(`User ${name} already exists: ${advice}`);
    }
    await admin.upsertUser({ name, password: await newPassword(context, name) });
    context.output.result({ user: name }, `Created user ${name}`);
    await noteAcls(context, name, (count) => `${name} already has ${count}`);
    return undefined;
  },
};

export const userPassword: CommandBody = {
  args: [NAME],
  flags: PASSWORD_FLAGS,
  notes: [PASSWORD_NOTE],
  async run(context) {
    const name = argumentOf(context, 0);
    const { admin } = await context.client();
    const users = await admin.listUsers();
    if (!users.includes(name)) throw userNotFound(name, users);
    await admin.upsertUser({ name, password: await newPassword(context, name) });
    context.output.result({ user: name }, `Changed the password of ${name}`);
    return undefined;
  },
};

export const userDelete: CommandBody = {
  args: [NAME],
  flags: YES_FLAG,
  notes: ["The user's ACLs remain. Remove them with `walrus acl remove USER`."],
  async run(context) {
    const name = argumentOf(context, 0);
    const { admin } = await context.client();
    const users = await admin.listUsers();
    if (!users.includes(name)) throw userNotFound(name, users);
    await confirmEffects(context, `Delete user ${name}`, (checker) =>
      userDeletionEffects(checker, name),
    );
    await admin.deleteUser(name);
    context.output.result({ user: name }, `Deleted user ${name}`);
    await noteAcls(context, name, (count) => `${name} still has ${count}`);
    return undefined;
  },
};

async function noteAcls(
  context: CommandContext,
  name: string,
  sentence: (count: string) => string,
): Promise<void> {
  const acls = await (await context.client()).admin.listAcls();
  const { length } = acls.filter(({ principal }) => principal === name);
  if (length > 0) context.output.note(`${sentence(counted(length, 'ACL'))}: see walrus acl remove`);
}

export const userList: CommandBody = {
  args: [],
  flags: {},
  async run(context) {
    const users = await (await context.client()).admin.listUsers();
    context.output.result(users, users);
    return undefined;
  },
};

const QUOTA_FLAGS = numberFlags(USER_QUOTAS);
const LIMITED = {
  ...NAME,
  description: "a user name, or '*' for the default quotas; optional with --client-id",
  isOptional: true,
};

export const quotaSet: CommandBody = {
  args: [LIMITED],
  flags: {
    ...QUOTA_FLAGS,
    'client-id': {
      kind: 'text',
      value: 'ID',
      description:
        "Only clients with this id, or with '*', each id. Without a user, all users share it.",
    },
  },
  notes: [
    'Clients over a rate quota are throttled, without errors. Requests on excess connections are rejected. Quotas apply per node, so three nodes allow three times as much.',
    "`default` restores the quota of '*', and `unlimited` exempts the user. Unauthenticated clients are the user `anonymous`.",
  ],
  async run(context) {
    const [name = ''] = context.args;
    const clientId = textOf(context, 'client-id');
    const hasUser = context.args.length > 0;
    if (!hasUser && clientId === undefined)
      throw new UsageError('Give a user, --client-id or both');
    if (clientId === '<default>')
      throw new UsageError("Write Kafka's <default> as --client-id '*'");
    const quotas = numbersOf(USER_QUOTAS, context);
    if (Object.keys(quotas).length === 0) {
      const flags = Object.keys(QUOTA_FLAGS).map((flag) => `--${flag}`);
      throw new UsageError(
        `Give ${flags.join(', ')}; to see the quotas, use ${walrusCommand('quota list', [name])}`,
      );
    }
    const { admin } = await context.client();
    if (clientId === undefined) await admin.alterUserQuotas(name, quotas);
    else await admin.alterClientQuotas({ ...(hasUser && { user: name }), clientId }, quotas);
    await showQuotas(context);
    return undefined;
  },
};

export const quotaList: CommandBody = {
  args: [{ ...NAME, description: "shows this user's effective quotas", isOptional: true }],
  flags: {},
  async run(context) {
    await showQuotas(context);
    return undefined;
  },
};

async function showQuotas(context: CommandContext): Promise<void> {
  const [user] = context.args;
  const { admin } = await context.client();
  const users = await admin.listUserQuotas();
  const ofClients = clientQuotaRows(await admin.listClientQuotas(), user);
  const rows = [
    ...(user === undefined ? quotaRows(users) : quotaRowsOf(user, users)),
    ...ofClients,
  ];
  const named = rows.map(([name, limit, value, source, clientId]) => ({
    user: name,
    limit,
    value,
    source,
    clientId,
  }));
  const head = ['USER', 'QUOTA', 'VALUE', 'SOURCE', ...(ofClients.length > 0 ? ['CLIENT ID'] : [])];
  context.output.table(named, [head, ...rows]);
}

function userNotFound(name: string, users: readonly string[]): WalrusError {
  const near = nearest(name, users);
  const hint = near === undefined ? 'see walrus user list' : `did you mean ${near}?`;
  return new WalrusError('USER_NOT_FOUND', `There is no user ${name}: ${hint}`);
}
