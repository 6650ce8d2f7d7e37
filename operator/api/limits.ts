/** Bounds that the schemas and the operator share. */

/** In the spec of one WalrusUser. */
export const USER_RULES_MAX = 64;
