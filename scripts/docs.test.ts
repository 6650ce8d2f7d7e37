/** Readers can find every page: links resolve, indexes are complete, Kafka's terms are headings. */
import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { messageOf } from '../base/errors.ts';
import { lookUp } from '../cli/manual/lookUp.ts';
import { sectionsOf } from '../cli/manual/sections.ts';
import { manualFiles } from './image/manualFiles.ts';
import { linksOf } from './site/links.ts';

const ROOT = path.resolve(__dirname, '..');
const IGNORED_FOLDER = /^(\..*|node_modules|dist)$/;
const PRODUCT_FILE =
  /^(base|cli|client|console|crds|doctor|helm|mirror|node|operator|protocol)\/.*\.(tsx?|mjs|yaml|json|tpl|txt)$/;
const SOURCE_FILE = /\.(tsx?|mjs|yaml|tpl|txt|sh|tla)$/;
/** These tests make up pages. */
const NAMES_MISSING_PAGES = [
  'cli/commands/docs.test.ts',
  'scripts/docs.test.ts',
  'scripts/site/pages.test.ts',
];
/** `docs/PAGE.md`, `docs/PAGE.md#ANCHOR`, or `"TITLE" in docs/PAGE.md`. */
const REFERENCE = /(?:"([^"\n]+)" in |(?<![\w/]))(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g;

function filesIn(folder: string): string[] {
  return fs.readdirSync(path.join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(folder, entry.name);
    if (entry.isDirectory()) return IGNORED_FOLDER.test(entry.name) ? [] : filesIn(file);
    return [file];
  });
}

function isPage(file: string): boolean {
  return file.endsWith('.md');
}

function read(file: string): string {
  return fs.readFileSync(path.join(ROOT, file), 'utf8');
}

function headingsOf(page: string): string[] {
  return sectionsOf(read(page)).map(({ title }) => title.toLowerCase());
}

function relativeLinksOf(page: string): string[] {
  return linksOf(read(page));
}

function targetOf(page: string, link: string): string {
  const [file = ''] = link.split('#');
  return file === '' ? page : path.join(path.dirname(page), file);
}

function resolves(page: string, link: string): boolean {
  const target = targetOf(page, link);
  if (!fs.existsSync(path.join(ROOT, target))) return false;
  const [, anchor] = link.split('#');
  return anchor === undefined || sectionsOf(read(target)).some((each) => each.anchor === anchor);
}

function problemsOf(reference: string): string[] {
  try {
    lookUp(reference);
    return [];
  } catch (error) {
    return [messageOf(error)];
  }
}

test('every relative link and anchor resolves', () => {
  const broken = filesIn('.')
    .filter(isPage)
    .flatMap((page) =>
      relativeLinksOf(page)
        .filter((link) => !resolves(page, link))
        .map((link) => `${page}: ${link}`),
    );
  expect(broken).toEqual([]);
});

test('the installed manual has every file that it links to: see `files` in package.json', () => {
  const files = manualFiles(ROOT);
  const installed = new Set(files.flatMap((file) => [file, path.dirname(file)]));
  const broken = files.filter(isPage).flatMap((page) =>
    relativeLinksOf(page)
      .filter((link) => !installed.has(targetOf(page, link)))
      .map((link) => `${page}: ${link}`),
  );
  expect(files).toContain('docs/README.md');
  expect(broken).toEqual([]);
});

test('`walrus docs` opens every page and section that the product names', () => {
  const references = filesIn('.')
    .filter((file) => PRODUCT_FILE.test(file) && !file.endsWith('.test.ts'))
    .flatMap((file) => [...read(file).matchAll(REFERENCE)].map((match) => ({ file, match })));
  const problems = references.flatMap(({ file, match: [, title = '', page = ''] }) =>
    problemsOf(`${page}#${title}`).map((problem) => `${file}: ${problem}`),
  );
  expect(references.map(({ match }) => match[0])).toContain(
    '"A lost disk" in docs/kubernetes-runbook.md',
  );
  expect(problems).toEqual([]);
});

test('every page and anchor that code, tests and manifests name is at that path', () => {
  const broken = filesIn('.')
    .filter((file) => SOURCE_FILE.test(file) && !NAMES_MISSING_PAGES.includes(file))
    .flatMap((file) =>
      [...read(file).matchAll(REFERENCE)]
        .filter(([, , page = '']) => !resolves('README.md', page))
        .map(([reference]) => `${file}: ${reference}`),
    );
  expect(broken).toEqual([]);
});

test('`walrus docs operations ALERT` opens the runbook of every alert', () => {
  const alerts = read('helm/walrus-alerts.yaml').match(/(?<=alert: )\w+/g) ?? [];
  expect(alerts).toContain('WalrusRecordsLost');
  expect(alerts.flatMap((alert) => problemsOf(`operations#${alert}`))).toEqual([]);
});

test.each([
  ['docs/README.md', ['docs', 'docs/reference', 'docs/internals']],
  ['docs/adr/README.md', ['docs/adr']],
])('%s lists every page of %j', (index, folders) => {
  const listed = [index, ...relativeLinksOf(index).map((link) => targetOf(index, link))];
  const pages = fs.globSync(
    folders.map((folder) => `${folder}/*.md`),
    { cwd: ROOT },
  );
  expect(pages.filter((page) => !listed.includes(page))).toEqual([]);
});

test.each([
  ['acls.md', ['acl', 'quota']],
  ['administration.md', ['rack awareness', 'reassignment', 'retention']],
  ['authentication.md', ['mtls', 'sasl']],
  ['concepts.md', ['high watermark', 'idempotent producer', 'isr', 'replication factor']],
  ['groups.md', ['committed offset', 'consumer group', 'consumer lag', 'rebalance']],
  ['kafka.md', ['advertised listeners', 'bootstrap server', 'compaction', 'transactions']],
])('docs/%s has headings for %j', (page, terms) => {
  const headings = headingsOf(`docs/${page}`).join('\n');
  expect(terms.filter((term) => !headings.includes(term))).toEqual([]);
});

test('no example lets npm fetch the unrelated package of the same name', () => {
  const hazard = /npx walrus|npm (i|install) (-g|--global) (?!--prefix ).*walrus/g;
  const blocks = manualFiles(ROOT)
    .filter(isPage)
    .flatMap((page) => read(page).match(/```[^]*?```/g) ?? []);
  expect(blocks.join()).toContain('npx --no-install walrus');
  expect(blocks.flatMap((block) => block.match(hazard) ?? [])).toEqual([]);
});

test('ADR 0002 lists every runtime dependency', () => {
  const manifest = fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8');
  const { dependencies } = JSON.parse(manifest) as { dependencies: Record<string, string> };
  const adr = read('docs/adr/0002-runtime-dependencies.md');
  expect(Object.keys(dependencies).filter((name) => !adr.includes(`\`${name}\``))).toEqual([]);
});
