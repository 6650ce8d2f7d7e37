/** The bounds of the schema registry (docs/schemas.md#limits). */
import { KIB, MIB } from '../units.ts';

export const SCHEMA_BYTES_MAX = 900 * KIB;
/** Of types, messages or subschemas within each other. */
export const SCHEMA_DEPTH_MAX = 100;
/** Including the references of references. */
export const REFERENCE_COUNT_MAX = 500;
/** The texts of all those. */
export const REFERENCED_BYTES_MAX = 8 * MIB;
/** Records carry an id as a signed 32-bit integer. */
export const SCHEMA_ID_MAX = 2 ** 31 - 1;
/** How many incompatibilities a format reports. */
export const INCOMPATIBILITY_COUNT_MAX = 10;
