/** Shortens the manual's generated tables of layouts, by naming the parts that they repeat. */

/** The first lines of the table in which a page defines those parts. */
const HEAD = '| type | layout |\n|---|---|\n';

/**
 * Replaces each layout that `page` defines with its name, in the order of their definitions. So a
 * definition may use earlier ones.
 *
 * @throws {Error} If the page defines none, or one that `table` does not contain.
 */
export function nameSharedLayouts(table: string, page: string): string {
  const definitions = page.split(HEAD)[1]?.split('\n\n')[0]?.split('\n');
  if (definitions === undefined) throw new Error('The page has no table of shared layouts');
  return definitions.reduce((shortened, row) => {
    const [, name, layout] = /^\| `(\w+)` \| (.+) \|$/.exec(row) ?? [];
    if (name === undefined || layout === undefined || !shortened.includes(`(${layout})`))
      throw new Error(`No field has this layout: ${row}`);
    return shortened.replaceAll(`(${layout})`, `(${name})`);
  }, table);
}
