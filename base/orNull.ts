/** For results that a caller can do without. */
import { isWalrusError } from './errors.ts';

/** Turns an expected failure into null. */
export async function orNull<Result>(result: Promise<Result>): Promise<Result | null> {
  try {
    return await result;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return null;
  }
}
