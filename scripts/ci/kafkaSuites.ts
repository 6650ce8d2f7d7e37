/** The suites of `npm run e2e:kafka`. `.ci/verify` runs each. */
export const KAFKA_SUITES = [
  'differential',
  'access',
  'acceptance',
  'tools',
  'failover',
  'closes',
  'queues',
  'scale',
  'versions',
  'shapes',
  'mirror',
  'frameworks',
  'serializers',
  'descriptors',
] as const;

export type KafkaSuite = (typeof KAFKA_SUITES)[number];

/** The trials of `frameworks`. */
export const FRAMEWORKS = [
  'streams-restore',
  'debezium',
  'streams-exactly-once',
  'flink',
  'first-programs',
  'quick-starts',
  'mirror-maker',
  'streams-disaster',
  'franz-go',
  'migration',
  'user-secret',
  'schema-registry',
] as const;

export type Framework = (typeof FRAMEWORKS)[number];

/** The suites of `npm run e2e:upstream`, which are Kafka's own tests, and their minutes. */
export const UPSTREAM_MINUTES = {
  core: 15,
  requests: 15,
  tools: 15,
  clients: 15,
  streams: 15,
} as const;

export type UpstreamSuite = keyof typeof UPSTREAM_MINUTES;
