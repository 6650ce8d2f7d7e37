/** The programs of docs/first-program.md. Only the address differs. */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../../base/assert.ts';
import { WALRUS } from '../../launcher/nodeProcess.ts';
import { outputOf } from '../clientProcess.ts';
import { javaCommand } from '../install.ts';
import { expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';

const PAGE = path.resolve(import.meta.dirname, '../../../docs/first-program.md');

function readBlock(language: string): string {
  const [, rest] = fs.readFileSync(PAGE, 'utf8').split(`\`\`\`${language}\n`);
  return assertDefined(rest?.split('```')[0], `The page has a block of ${language}`);
}

async function run(site: Site): Promise<string> {
  const [address = ''] = (await site.startCluster()).split(',');
  const log = site.file('programs.log');
  const save = (language: string, name: string): string => {
    fs.writeFileSync(site.file(name), readBlock(language).replace('127.0.0.1:9091', address));
    return site.file(name);
  };
  const [, ...create] = readBlock('sh').trim().split(' ');
  await outputOf([process.execPath, WALRUS, ...create, '--addr', address], log);
  const commands = {
    Java: [...javaCommand(site.folder('java')), save('java', 'Hello.java')],
    Python: [path.join(site.folder('python'), 'venv/bin/python'), save('python', 'hello.py')],
    Go: ['go', 'run', '-C', site.folder('goReaders'), save('go', 'hello.go')],
  };
  // Each runs twice, and a run prints only its own record if the one before it has committed.
  const runs = Object.entries(commands).flatMap((each) => [each, each]);
  for (const [offset, [language, command]] of runs.entries()) {
    const expected = [`${offset} hello from ${language}`];
    expectEqual(`the output of ${language}`, await outputOf(command, log), expected);
  }
  return 'Java, Python and Go write, read and resume';
}

export const FIRST_PROGRAMS: Trial = { name: 'first-programs', run };
