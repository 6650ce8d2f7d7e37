/** The seeds of randomized tests. They are constants, unless TEST_SEED asks for others. */

const SEED_MAX = 2 ** 30;

/** Returns the seed for a test that must pass with any seed. It is also fast-check's. */
export function testSeed(): number {
  const text = process.env['TEST_SEED'] ?? '1';
  if (/^\d+$/.test(text) && Number(text) <= SEED_MAX) return Number(text);
  throw new Error(`TEST_SEED must be an integer from 0 to ${SEED_MAX}, not "${text}"`);
}

/** Returns consecutive seeds, starting with `testSeed()`. */
export function testSeeds(count: number): number[] {
  const first = testSeed();
  return Array.from({ length: count }, (_, index) => first + index);
}
