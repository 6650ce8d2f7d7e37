/** The versions of metadata snapshots. */

/** What release 0.1.0 reads, and what is written at feature levels 2 to 11. */
export const RELEASED_VERSION = 3;
export const LEVEL_2_VERSION = 4;
export const LEVEL_3_VERSION = 5;
export const LEVEL_4_VERSION = 6;
export const LEVEL_5_VERSION = 7;
export const LEVEL_6_VERSION = 8;
export const LEVEL_7_VERSION = 9;
export const LEVEL_8_VERSION = 10;
export const LEVEL_9_VERSION = 11;
export const LEVEL_10_VERSION = 12;
export const LEVEL_11_VERSION = 13;
