/** Every intended difference from Kafka. A fault does not belong here: fix it. */
import type { Deliberate } from './compare.ts';

export const DELIBERATE: readonly Deliberate[] = [
  {
    reason:
      "Kafka answers a retried batch with the batch's own timestamp as its log append time, even " +
      'in a CreateTime topic. Walrus repeats its first response.',
    action: /^Produce .*"sequence"/,
    field: 'logAppendTimeMs',
    kafka: /^\d+$/,
    walrus: /^-1$/,
  },
];
