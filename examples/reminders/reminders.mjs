// Reminders that can be moved and cancelled. The key of a job is its appointment.
import { json, utf8 } from 'walrus-client';

const TOPIC = 'reminders';

/**
 * Opens the queue. Do so before the first reminder: retention waits only for a queue that exists.
 */
export function openQueue(client) {
  return client.queue({
    topic: TOPIC,
    group: 'mailers',
    mode: 'scheduled',
    concurrency: 32,
    configs: { 'share.record.lock.duration.ms': 5000 },
    keyDeserializer: utf8(),
    valueDeserializer: json(),
  });
}

export async function openReminders(client) {
  const producer = await client.producer({ topic: TOPIC, valueSerializer: json() });
  return {
    /** Replaces the appointment's reminder, if it has one. */
    set: (appointment, message, date) =>
      producer.deliver({ key: appointment, value: { message }, runAtMs: date.getTime() }),
    /** If this resolves before the reminder is due, it is never sent. */
    cancel: (appointment) => producer.deliver({ key: appointment, value: null }),
  };
}
