import type { Scenario } from './scenario.ts';
export const CLIENT_SCENARIOS: readonly Scenario[] = [];
