/** Reads a file of `expected/`, whose format is in README.md, and judges a run by it. Pure. */
import { type Result, testName } from './results.ts';

export const KINDS = ['differs', 'fails on both', 'not compared', 'not run'] as const;
type Kind = (typeof KINDS)[number];

interface Exception {
  readonly kind: Kind;
  /** Where the test may fail; anywhere if empty. */
  readonly lines: readonly number[];
}

export interface Expectations {
  readonly testCount: number;
  /** By test name. Every other test must pass. */
  readonly exceptions: ReadonlyMap<string, Exception>;
  /** Classes, methods and tests that a run skips. They are not in the count. */
  readonly leftOut: readonly string[];
}

/** @throws {Error} if a test has no reason or is listed twice. */
export function parseExpectations(text: string): Expectations {
  const [head = '', ...sections] = text.trim().split('\n\n');
  const exceptions = new Map<string, Exception>();
  const leftOut: string[] = [];
  for (const section of sections) {
    const [title = '', ...tests] = section.split('\n');
    if (title.startsWith('left out: ')) {
      leftOut.push(...tests.map((test) => test.trim()));
      continue;
    }
    const kind = KINDS.find((each) => new RegExp(`^${each}: \\S`).test(title));
    if (kind === undefined) throw new Error(`"${title}" is not a kind and a reason`);
    for (const test of tests) {
      const [name = '', ...lines] = test.trim().split(' ');
      if (exceptions.has(name)) throw new Error(`${name} is listed twice`);
      exceptions.set(name, { kind, lines: lines.map(Number) });
    }
  }
  return { testCount: Number(/^tests: (\d+)$/.exec(head)?.[1]), exceptions, leftOut };
}

export function isLeftOut(id: string, { leftOut }: Expectations): boolean {
  const name = testName(id);
  return [name, name.split('#')[0], name.split('.')[0]].some((each = '') => leftOut.includes(each));
}

export function classify(
  { id, status, lines }: Result,
  { exceptions }: Expectations,
): Kind | 'passed' | 'unexpected' {
  if (status === 'passed') return status;
  const listed = exceptions.get(testName(id));
  if (listed === undefined) return 'unexpected';
  const isSameStatus = status === (listed.kind === 'not run' ? 'not run' : 'failed');
  const isSamePlace = listed.lines.length === 0 || lines.every((at) => listed.lines.includes(at));
  return isSameStatus && isSamePlace ? listed.kind : 'unexpected';
}

/** Says what a run of a whole suite lacks. */
export function findMissing(
  results: readonly Result[],
  { testCount, exceptions }: Expectations,
): string[] {
  const names = new Set(results.map(({ id }) => testName(id)));
  const absent = [...exceptions.keys()].filter((name) => !names.has(name));
  return [
    ...absent.map((name) => `${name} is listed, but has no result`),
    ...(results.length === testCount ? [] : [`${results.length} results for ${testCount} tests`]),
  ];
}
