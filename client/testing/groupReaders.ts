/** The two readers that commit offsets, for tests that must hold for both. */
import type { Client, Consumer, Subscription } from '../index.ts';

export type Reader = Consumer | Subscription;
type Open = (
  client: Client,
  topic: string,
  options?: { autoCommit?: boolean; maxBufferedBytes?: number },
) => Promise<Reader>;

/** Each opens a reader whose group is named after its topic. */
export const OPENS: [string, Open][] = [
  [
    'a standalone consumer',
    (client, topic, more) => client.consumer({ topic, group: topic, ...more }),
  ],
  [
    'a subscription',
    (client, topic, more) => client.subscribe({ topics: [topic], group: topic, ...more }),
  ],
];

/** Returns the committed offset of a group that reads one partition. */
export async function committed({ admin }: Client, group: string): Promise<number | undefined> {
  return (await admin.listGroupOffsets(group))[0]?.offset;
}
