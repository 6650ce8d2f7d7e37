/** The suites of `npm run e2e:kafka`. CI has a step for each. */
export const KAFKA_SUITES = ['differential', 'acceptance', 'tools', 'failover'] as const;

export type KafkaSuite = (typeof KAFKA_SUITES)[number];
