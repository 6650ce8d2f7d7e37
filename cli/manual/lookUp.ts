/** Finds pages and sections in the manual that is installed with this program. */
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../parsing/usageError.ts';
import { anchorOf, sectionsOf } from './sections.ts';

/** Of the checkout or the package. Compiled code is one level deeper, in dist/. */
const ROOT = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? '../..' : '../../..', import.meta.url),
);
/** A name without a folder means the page in the first of these that has it. */
const FOLDERS = ['docs', '.', 'docs/reference', 'docs/internals', 'docs/adr', 'examples', 'tla'];
/** What gets copied with a name from a sentence or a relative link. */
const SURROUNDINGS = /^[\s("'`./]+|[\s)"'`.,;:/]+$/g;
const SUGGESTIONS_MAX = 8;

/** A page, or one of its sections. */
export interface Passage {
  /** The absolute path of the page. */
  readonly file: string;
  readonly text: string;
}

/**
 * Reads `PAGE` or `PAGE#SECTION`. `docs/` and `.md` are optional, case is ignored, and a section is
 * named by its anchor or its title.
 * @throws {UsageError} if there is no such page or section.
 */
export function lookUp(reference: string): Passage {
  const [name = '', ...rest] = reference.split('#');
  const wanted = rest.join(' ').trim();
  const page = findPage(name, wanted);
  const file = path.join(ROOT, page);
  const text = fs.readFileSync(file, 'utf8').trimEnd();
  if (wanted === '') return { file, text };
  const sections = sectionsOf(text);
  const section = sections.find(({ anchor }) => anchor === anchorOf(wanted));
  if (section !== undefined) return { file, text: section.text };
  const anchors = sections.map(({ anchor }) => anchor).join(', ');
  throw new UsageError(`${page} has no section "${wanted}". Its sections are: ${anchors}`);
}

function findPage(name: string, section: string): string {
  const pages = installedPages();
  const given = name.toLowerCase().replace(SURROUNDINGS, '').replace(/\.md$/, '');
  // A page is found in any folder, because a node of another release may name it in another.
  const stems = [given, given.replace(/^docs\//, '')];
  const folders = name.startsWith('../') ? ['.', ...FOLDERS] : FOLDERS;
  const [found] = stems
    .flatMap((stem) => folders.map((folder) => `${folder}/${stem}`))
    .flatMap((place) => [`${place}.md`, `${place}/readme.md`])
    .flatMap((file) => pages.filter((page) => page.toLowerCase() === path.posix.normalize(file)));
  if (found !== undefined) return found;
  const singular = path.posix.basename(given).replace(/s$/, '');
  const similar = pages.filter((page) => page.includes(singular));
  const titled = sectionsTitled(pages, `${path.posix.basename(given)} ${section}`);
  const hint = listed('Sections with this title', titled) + listed('Similar pages', similar);
  throw new UsageError(`The manual has no page "${name}".${hint} Run walrus docs for the contents`);
}

/** For an alert, a setting or a title without its page, and for a page that became a section. */
function sectionsTitled(pages: readonly string[], title: string): string[] {
  // Without hyphens, a flag matches its setting.
  const keyOf = (text: string): string => anchorOf(text).replaceAll('-', '');
  return pages.flatMap((page) =>
    sectionsOf(fs.readFileSync(path.join(ROOT, page), 'utf8'))
      .filter((section) => keyOf(section.title) === keyOf(title))
      .map(({ anchor }) => `${page}#${anchor}`),
  );
}

function listed(label: string, names: readonly string[]): string {
  return names.length === 0 ? '' : ` ${label}: ${names.slice(0, SUGGESTIONS_MAX).join(', ')}.`;
}

function installedPages(): string[] {
  if (!fs.existsSync(path.join(ROOT, 'docs', 'README.md')))
    throw new UsageError(`The manual was removed from ${ROOT}: install Walrus again`);
  return FOLDERS.filter((folder) => fs.existsSync(path.join(ROOT, folder)))
    .flatMap((folder) =>
      fs.readdirSync(path.join(ROOT, folder)).map((name) => path.posix.join(folder, name)),
    )
    .filter((file) => file.endsWith('.md'));
}
