import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { dispatch } from '../dispatch.ts';
import { sectionsOf } from '../manual/sections.ts';
import { EXIT } from '../output/output.ts';

const ROOT = path.resolve(__dirname, '..', '..');

async function docs(...args: string[]) {
  const printed = { out: '', err: '' };
  const code = await dispatch(['docs', ...args], {
    streams: {
      out: (text) => void (printed.out += String(text)),
      err: (text) => void (printed.err += text),
    },
    signal: new AbortController().signal,
  });
  return { code, ...printed };
}

test('prints the table of contents by default', async () => {
  const out = fs.readFileSync(path.join(ROOT, 'docs/README.md'), 'utf8');
  expect(await docs()).toEqual({ code: EXIT.ok, out, err: '' });
});

test.each([
  ['docs/backup.md', 'docs/backup.md'],
  ['(docs/backup.md).', 'docs/backup.md'],
  ['Backup', 'docs/backup.md'],
  ['changelog', 'CHANGELOG.md'],
  ['security', 'docs/security.md'],
  ['../SECURITY.md', 'SECURITY.md'],
  ['../design.md', 'docs/internals/design.md'],
  ['docs/errors.md', 'docs/reference/errors.md'],
  ['../reference/cli.md', 'docs/reference/cli.md'],
  ['adr/', 'docs/adr/README.md'],
  ['0001-numbers.md', 'docs/adr/0001-numbers.md'],
])('%s means %s', async (name, page) => {
  expect((await docs(name, '--path')).out).toBe(`${path.join(ROOT, page)}\n`);
});

test.each([
  [['docs/kubernetes-runbook.md#a-lost-disk.']],
  [['kubernetes-runbook', '#a-lost-disk']],
  [['kubernetes-runbook', 'A lost disk']],
  [['A lost disk', 'in', 'docs/kubernetes-runbook.md']],
  [['"A lost disk" in docs/kubernetes-runbook.md)']],
  [['kubernetes-runbook', 'a', 'lost', 'disk']],
])('%j prints that section', async (args) => {
  expect((await docs(...args)).out).toMatch(/^#+ A lost disk\n/);
});

test.each([
  ['backups', 'Similar pages: docs/backup.md'],
  ['../package.json', 'The manual has no page "../package.json"'],
  ['WalrusRecordsLost', 'docs/operations.md#walrusrecordslost'],
  ['finalizing and rollback', 'docs/upgrading.md#finalizing-and-rollback'],
  ['max-frame-bytes', 'docs/reference/configuration.md#maxframebytes'],
  ['docs/tls.md', 'docs/security.md#tls'],
  ['kubernetes-runbook#lost', 'a-lost-disk'],
])('%s is an error that says "%s"', async (name, message) => {
  const err = expect.stringContaining(message);
  expect(await docs(name)).toEqual({ code: EXIT.usage, out: '', err });
});

test('a section includes its subsections and code, and repeated titles are numbered', () => {
  const first = '## Is `a.b` on?\n```sh\n# comment\n```\n### Steps\none';
  expect(sectionsOf(`${first}\n\n## Steps\ntwo\n`)).toEqual([
    { title: 'Is `a.b` on?', anchor: 'is-ab-on', text: first },
    { title: 'Steps', anchor: 'steps', text: '### Steps\none' },
    { title: 'Steps', anchor: 'steps-1', text: '## Steps\ntwo' },
  ]);
});
