/** The specifications that runs of the code are validated against. */
import { METADATA } from './metadata/spec.ts';
import { SEGMENT } from './segment/spec.ts';
import type { TracedSpec } from './types.ts';

export const TRACED_SPECS: readonly TracedSpec[] = [SEGMENT, METADATA];
