"""confluent-kafka with default settings. acceptance/applications.ts says how it is called."""

import signal
import sys

from confluent_kafka import Consumer, KafkaException, Producer

MODES = {"default": {}, "acks0": {"acks": 0}, "idempotent": {"enable.idempotence": True}}
TRANSACTION_RECORDS = 30


def check(error, _message=None):
    if error is not None:
        raise KafkaException(error)


def produce(servers, topic, mode):
    is_transactional = mode == "transactional"
    configs = {"transactional.id": topic} if is_transactional else MODES[mode]
    producer = Producer({"bootstrap.servers": servers, **configs})
    if is_transactional:
        producer.init_transactions()
        producer.begin_transaction()
    for count, line in enumerate(sys.stdin, 1):
        key, value = line.rstrip("\n").split("\t")
        producer.produce(topic, value, key, on_delivery=check)
        producer.poll(0)
        if is_transactional and count % TRANSACTION_RECORDS == 0:
            producer.commit_transaction()
            producer.begin_transaction()
    if is_transactional:
        producer.commit_transaction()
    producer.flush()


def consume(servers, group, *topics):
    consumer = Consumer(
        {"bootstrap.servers": servers, "group.id": group, "auto.offset.reset": "earliest"}
    )
    consumer.subscribe(list(topics))
    signals = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    while not signals:
        for each in consumer.consume(500, 0.1):
            check(each.error())
            place = (each.topic(), each.partition(), each.offset())
            print(*place, each.key().decode(), each.value().decode(), sep="\t")
        sys.stdout.flush()
    consumer.close()


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])
