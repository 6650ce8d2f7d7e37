"""A worker with librdkafka. queues.ts says how it is called."""

import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer

address, name = sys.argv[1:]
consumer = ShareConsumer(
    {"bootstrap.servers": address, "group.id": name, "share.acknowledgement.mode": "explicit"}
)
consumer.subscribe([name])
while True:
    for job in consumer.poll(1):
        if job.offset() % 10 == 0:
            time.sleep(0.001)
        is_good = job.value().startswith(b"good")
        if is_good:
            print(job.value().decode(), flush=True)
        consumer.acknowledge(job, AcknowledgeType.ACCEPT if is_good else AcknowledgeType.RELEASE)
