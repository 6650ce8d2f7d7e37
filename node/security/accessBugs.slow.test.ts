/** Planted bugs of the ACLs: each one lets somebody do what the ACLs deny. */
import { execFile } from 'node:child_process';
import { expect, test } from '@jest/globals';
import type { SourceChange } from '../../base/testing/plant.ts';

const ROOT = process.cwd();
const PROCESS_MS_MAX = 120_000;

/** Conditions and values in the code, and what is there instead. */
const BUGS: Readonly<Record<string, SourceChange>> = {
  'a rule that denies is overlooked': {
    file: 'node/state/aclSet.ts',
    find: '(found.deny & DENYING[operation]) !== 0',
    replace: 'false',
  },
  'a denial is not thrown': {
    file: 'node/security/guard.ts',
    find: 'denial !== null',
    replace: 'false',
  },
  'the shared cursor ignores a denial': {
    file: 'node/services/fetchService.ts',
    find: 'denial !== null',
    replace: 'false',
  },
  'what was allowed once stays allowed': {
    file: 'node/security/guard.ts',
    find: 'grant.isValid()',
    replace: 'true',
  },
  'a writer outlives its ACL': {
    file: 'node/frontends/text/lastPut.ts',
    find: 'last.writer.isValid()',
    replace: 'true',
  },
  'a change of the rules is not noticed': {
    file: 'node/security/authorizer.ts',
    find: 'this.isOff ? 0 : this.#metadata.state.accessVersion',
    replace: '0',
  },
  'a user who is deleted goes on': {
    file: 'node/security/accounts.ts',
    find: 'accessRemovedAt <= seenIndex',
    replace: 'true',
  },
  'a recreated user inherits the connections': {
    file: 'node/security/accounts.ts',
    find: 'createAccount(name, user.createdAt)',
    replace: `((source) => ({ name, createdAt: user.createdAt, set isRevoked(_) {},
      get onRevoked() { return new Set(); },
      get isRevoked() { return !source.state.users.has(name); } }))(this.#source)`,
  },
};

/** All are planted in one process, which turns them on one by one. */
const PROGRAM = `
  const bugs = ${JSON.stringify(Object.entries(BUGS))};
  const { plant } = await import('${ROOT}/base/testing/plant.ts');
  const check = plant(bugs.map(([name, { file, find, replace }]) => {
    const isOn = 'globalThis.planted === ' + JSON.stringify(name);
    return { file, find, replace: '(' + isOn + ' ? ' + replace + ' : ' + find + ')' };
  }));
  const { accessTrial } = await import('${ROOT}/node/testing/accessTrial.ts');
  check();
  for (const name of ['none', ...bugs.map(([each]) => each)]) {
    globalThis.planted = name;
    const outcome = await accessTrial(1).then(() => 'all is well', ({ message }) => message);
    console.log(name + ': ' + outcome);
  }`;

test(
  'requests are served as the ACLs say, and every planted bug is found',
  async () => {
    const output = await new Promise<string>((resolve) => {
      const args = ['--input-type=module', '--eval', PROGRAM];
      execFile(process.execPath, args, (_error, stdout, stderr) => resolve(stdout + stderr));
    });
    const found = Object.keys(BUGS).map((name) =>
      expect.stringMatching(`^${name}: .* is served against the rules$`),
    );
    expect(output.trim().split('\n')).toEqual(['none: all is well', ...found]);
  },
  PROCESS_MS_MAX,
);
