"""confluent-kafka as a producer and as a member of a group.

groupClients.ts says how it is called.
"""

import os
import signal
import sys

from confluent_kafka import Consumer, Producer


def produce(address, topic, codec):
    def answered(error, message):
        if error is not None:
            sys.exit(f"not acknowledged: {error}")
        print(message.value().decode(), flush=True)

    producer = Producer(
        {"bootstrap.servers": address, "enable.idempotence": True, "compression.type": codec}
    )
    for line in sys.stdin:
        key, value = line.rstrip("\n").split("\t")
        producer.produce(topic, value, key, headers={"trace": "abc"}, on_delivery=answered)
        producer.poll(0)
    producer.flush()


def consume(address, group, *topics):
    protocol = os.environ.get("GROUP_PROTOCOL")
    consumer = Consumer(
        {
            "bootstrap.servers": address,
            "group.id": group,
            "auto.offset.reset": "earliest",
            "auto.commit.interval.ms": 500,
            **({"group.protocol": protocol} if protocol else {"session.timeout.ms": 10000}),
        }
    )
    consumer.subscribe([f"^{topic}" if protocol else topic for topic in topics])
    is_ending = []
    signal.signal(signal.SIGTERM, lambda *_: is_ending.append(True))
    while not is_ending:
        message = consumer.poll(0.2)
        if message is None:
            continue
        if message.error():
            print(message.error(), file=sys.stderr)
            continue
        headers = ",".join(f"{name}={value.decode()}" for name, value in message.headers() or [])
        place = (message.topic(), message.partition(), message.offset())
        content = ((message.key() or b"").decode(), message.value().decode(), headers)
        print(*place, *content, message.timestamp()[1], sep="\t", flush=True)
    consumer.close()


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])
