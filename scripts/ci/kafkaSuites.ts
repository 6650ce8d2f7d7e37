/** The suites of `npm run e2e:kafka`. CI has a step for each. */
export const KAFKA_SUITES = [
  'differential',
  'access',
  'acceptance',
  'tools',
  'failover',
  'queues',
  'shapes',
  'mirror',
  'frameworks',
] as const;

export type KafkaSuite = (typeof KAFKA_SUITES)[number];

/** The trials of `frameworks`. Each commit runs one. */
export const FRAMEWORKS = [
  'streams-restore',
  'debezium',
  'streams-exactly-once',
  'flink',
  'quick-starts',
  'mirror-maker',
  'streams-disaster',
  'franz-go',
  'migration',
  'user-secret',
] as const;

/** `schema-registry` needs an installed Karapace, which CI does not have. */
export type Framework = (typeof FRAMEWORKS)[number] | 'schema-registry';
