import { json } from 'walrus-client';

const topic = 'orders';

/** Resolves once the order is durable. */
export async function placeOrder(client, order) {
  const producer = await client.producer({ topic, valueSerializer: json() });
  try {
    await producer.deliver({ key: order.customer, value: order });
  } finally {
    await producer.close();
  }
}

/** Adds up each customer's orders so far. */
export async function totals(client) {
  const sums = new Map();
  const orders = await client.consumer({ topic, until: 'latest', valueDeserializer: json() });
  await orders.run(({ value }) => {
    sums.set(value.customer, (sums.get(value.customer) ?? 0) + value.cents);
  });
  return Object.fromEntries(sums);
}
