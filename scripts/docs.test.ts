/** Readers can find every page: links resolve, indexes are complete, Kafka's terms are headings. */
import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from '@jest/globals';

const ROOT = path.resolve(__dirname, '..');
const IGNORED_FOLDER = /^(\..*|node_modules|dist)$/;

function pagesIn(folder: string): string[] {
  return fs.readdirSync(path.join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(folder, entry.name);
    if (entry.isDirectory()) return IGNORED_FOLDER.test(entry.name) ? [] : pagesIn(file);
    return file.endsWith('.md') ? [file] : [];
  });
}

function proseOf(page: string): string {
  return fs.readFileSync(path.join(ROOT, page), 'utf8').replace(/^ *```[\s\S]*?^ *```/gm, '');
}

function headingsOf(page: string): string[] {
  return [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, text = '']) => text.toLowerCase());
}

/** Returns the anchors that GitHub generates, which numbers repeated headings. */
function anchorsOf(page: string): string[] {
  const counts = new Map<string, number>();
  return headingsOf(page).map((heading) => {
    const slug = heading.replace(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-');
    const count = counts.get(slug) ?? 0;
    counts.set(slug, count + 1);
    return count === 0 ? slug : `${slug}-${count}`;
  });
}

function relativeLinksOf(page: string): string[] {
  const text = proseOf(page).replace(/`[^`]*`/g, '');
  return [...text.matchAll(/\]\((?![a-z]+:)([^)\s]+)\)/g)].map(([, link = '']) => link);
}

function resolves(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? page : path.join(path.dirname(page), file);
  if (!fs.existsSync(path.join(ROOT, target))) return false;
  return anchor === undefined || anchorsOf(target).includes(anchor);
}

test('every relative link and anchor resolves', () => {
  const broken = pagesIn('.').flatMap((page) =>
    relativeLinksOf(page)
      .filter((link) => !resolves(page, link))
      .map((link) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test.each(['docs', 'docs/adr'])('%s/README.md lists every page', (folder) => {
  const listed = ['README.md', ...relativeLinksOf(`${folder}/README.md`)];
  const pages = fs.readdirSync(path.join(ROOT, folder)).filter((name) => name.endsWith('.md'));
  expect(pages.filter((name) => !listed.includes(name))).toEqual([]);
});

test.each([
  ['acls.md', ['acl']],
  ['administration.md', ['reassignment', 'retention']],
  ['authentication.md', ['sasl']],
  ['concepts.md', ['high watermark', 'idempotent producer', 'isr', 'replication factor']],
  ['groups.md', ['committed offset', 'consumer group', 'consumer lag', 'rebalance']],
  ['kafka.md', ['advertised listeners', 'bootstrap server', 'compaction', 'transactions']],
  ['placement.md', ['rack awareness']],
  ['quotas.md', ['quota']],
  ['tls.md', ['mtls']],
])('docs/%s has headings for %j', (page, terms) => {
  const headings = headingsOf(`docs/${page}`).join('\n');
  expect(terms.filter((term) => !headings.includes(term))).toEqual([]);
});

test('ADR 0002 lists every runtime dependency', () => {
  const manifest = fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8');
  const { dependencies } = JSON.parse(manifest) as { dependencies: Record<string, string> };
  const adr = proseOf('docs/adr/0002-runtime-dependencies.md');
  expect(Object.keys(dependencies).filter((name) => !adr.includes(`\`${name}\``))).toEqual([]);
});
