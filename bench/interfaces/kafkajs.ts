/** The types of what the benchmark uses of kafkajs, which is installed on demand. */

interface Message {
  readonly key: string;
  readonly value: string;
  readonly headers: Record<string, string>;
}

interface Connected {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
}

interface Admin extends Connected {
  createTopics(request: { topics: { topic: string }[]; waitForLeaders: boolean }): Promise<boolean>;
}

interface Consumer extends Connected {
  subscribe(request: { topic: string; fromBeginning: boolean }): Promise<void>;
  run(options: { autoCommit: boolean; eachBatch(): Promise<void> }): Promise<void>;
  commitOffsets(offsets: { topic: string; partition: number; offset: string }[]): Promise<void>;
}

interface Producer extends Connected {
  transaction(): Promise<{
    send(request: { topic: string; messages: readonly Message[] }): Promise<unknown>;
    commit(): Promise<void>;
  }>;
}

export interface Kafka {
  admin(): Admin;
  consumer(options: { groupId: string; maxWaitTimeInMs: number }): Consumer;
  producer(options: { transactionalId: string }): Producer;
}

export interface KafkaJs {
  readonly Kafka: new (options: {
    brokers: string[];
    ssl: object | false;
    logLevel: number;
  }) => Kafka;
}
