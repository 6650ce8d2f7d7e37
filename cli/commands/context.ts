/** `walrus context ...`. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import fs from 'node:fs';
import path from 'node:path';
import type { CommandBody, Given } from '../command.ts';
import { argumentOf, isGiven, textOf } from '../command.ts';
import {
  CONTEXT_FLAGS,
  NO_CONTEXT,
  chosenContext,
  contextNamed,
  readContexts,
  writeContexts,
} from '../contexts.ts';
import { UsageError } from '../parsing/usageError.ts';
import { addressesOf } from '../parsing/values.ts';

const VALID_NAME = /^\w[\w.-]{0,62}$/;
const NAME = { name: 'CONTEXT', description: 'the name of the context' };

export const contextSet: CommandBody = {
  args: [NAME],
  flags: {
    'admin-token-file': {
      kind: 'text',
      value: 'FILE',
      description: 'A file with the token for the admin API.',
    },
  },
  notes: [
    'Saves `--addr`, `--user`, `--password-file`, `--token-file` and the TLS flags, in place of what the context had: `walrus context set prod --addr walrus.example.com:9091 --tls-ca-file ca.crt --user alice --password-file alice.txt`.',
    'Contexts are in `~/.config/walrus/contexts.json`, or below `$XDG_CONFIG_HOME`. The file holds paths, not secrets.',
  ],
  async run(context) {
    const name = argumentOf(context, 0);
    if (!VALID_NAME.test(name) || name === NO_CONTEXT) {
      throw new UsageError(
        `"${name}" cannot name a context: use up to 63 letters, digits, . _ and -, but not "${NO_CONTEXT}"`,
      );
    }
    if (!isGiven(context, 'addr')) throw new UsageError('context set needs --addr');
    const flags = CONTEXT_FLAGS.filter((flag) => isGiven(context, flag));
    const saved = Object.fromEntries(flags.map((flag) => [flag, savedValue(context, flag)]));
    const all = await readContexts();
    all.contexts.set(name, saved);
    writeContexts(all);
    context.output.result({ name, ...saved }, `saved context ${name}`);
    if (all.current !== name)
      context.output.note(`to make it current: ${walrusCommand('context use', [name])}`);
    return undefined;
  },
};

function savedValue(given: Given, flag: string): string {
  if (flag === 'addr') return addressesOf(given.flags.get(flag), undefined).join(',');
  const value = textOf(given, flag) ?? 'true';
  if (value === '') throw new UsageError(`The flag --${flag} needs a value`);
  if (!flag.endsWith('-file')) return value;
  if (fs.existsSync(value) && fs.statSync(value).isFile()) return path.resolve(value);
  throw new UsageError(`--${flag}: there is no file ${value}`);
}

export const contextUse: CommandBody = {
  args: [{ ...NAME, description: `the name of the context, or ${NO_CONTEXT}` }],
  flags: {},
  notes: [
    'The first of these decides where a command connects: `--context`, `--addr`, `$WALRUS_CONTEXT`, `$WALRUS_ADDR`, the current context. With a context, the variables for TLS and credentials are ignored, and flags override single values.',
  ],
  async run(context) {
    const current = argumentOf(context, 0);
    const all = await readContexts();
    if (current !== NO_CONTEXT) contextNamed(all, current);
    writeContexts({ ...all, current });
    context.output.result({ current }, `the current context is ${current}`);
    if (context.isAtPrompt) context.output.warn('this prompt stays connected as it was');
    else if ((await chosenContext(context)) !== current) {
      context.output.warn('$WALRUS_CONTEXT or $WALRUS_ADDR overrides it in this shell');
    }
    return undefined;
  },
};

export const contextList: CommandBody = {
  args: [],
  flags: {},
  async run(context) {
    const active = await chosenContext(context);
    const all = [...(await readContexts()).contexts];
    const rows = all.map(([name, saved]) => [
      name,
      saved['addr'] ?? '',
      saved['user'] ?? '-',
      name === active ? '*' : '',
    ]);
    context.output.table(
      all.map(([name, saved]) => ({ name, isActive: name === active, ...saved })),
      [['CONTEXT', 'ADDRESSES', 'USER', 'ACTIVE'], ...rows],
    );
    return undefined;
  },
};

export const contextDelete: CommandBody = {
  args: [NAME],
  flags: {},
  async run(context) {
    const name = argumentOf(context, 0);
    const all = await readContexts();
    contextNamed(all, name);
    all.contexts.delete(name);
    writeContexts({ ...all, current: all.current === name ? NO_CONTEXT : all.current });
    context.output.result({ name, isDeleted: true }, `deleted context ${name}`);
    return undefined;
  },
};
