/** Puts the API's complaint about a request into the words of a form. Pure. */

const INVALID = /^Invalid request: (?:(?:body|parameters)\S*?\.?(\w*)(?:\[\d+\])? )?(.*)$/s;
/** For the API's names that are no nouns. */
const WORDS: Readonly<Record<string, string | undefined>> = {
  '': 'the request',
  from: 'the start',
  to: 'the position',
  in: 'the part to search',
  before: 'the page',
  skip: 'the page',
};

/** @param labelOf - Returns the label of the field with a name, if there is one. */
export function problemText(
  message: string,
  labelOf: (name: string) => string | undefined,
): string {
  const [, name, rest] = INVALID.exec(message) ?? [];
  if (rest === undefined) return message;
  const subject = name === undefined ? '' : (labelOf(name) ?? WORDS[name] ?? `the ${name}`);
  const text = `${subject} ${rest}`.trimStart();
  return text.charAt(0).toUpperCase() + text.slice(1);
}
