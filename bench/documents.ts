/** Writes results into the marked parts of a page. */
import fs from 'node:fs';

/** Replaces what is between the markers. @throws {Error} when one is missing. */
export function replaceMarked(document: string, content: string, name: string): string {
  const first = `<!-- ${name}: begin -->`;
  const last = `<!-- ${name}: end -->`;
  const begin = document.indexOf(first);
  const end = document.indexOf(last, begin);
  if (begin < 0 || end < 0) throw new Error(`a document lacks ${first} or ${last}`);
  return `${document.slice(0, begin)}${first}\n\n${content.trim()}\n\n${document.slice(end)}`;
}

/** Replaces a marked part of a file with these paragraphs. */
export function rewriteMarked(file: string, name: string, paragraphs: readonly string[]): void {
  fs.writeFileSync(
    file,
    replaceMarked(fs.readFileSync(file, 'utf8'), paragraphs.join('\n\n'), name),
  );
}
