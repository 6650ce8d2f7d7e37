"""Scenarios for confluent-kafka. differential/clientScenarios.ts says how it is called."""

import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

SERVERS, SCENARIO, *LOGIN = sys.argv[1:]
NAME = f"confluent-{SCENARIO}"
BASE = {"bootstrap.servers": SERVERS}
if LOGIN:
    BASE |= {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanisms": "SCRAM-SHA-256"}
    BASE |= {"sasl.username": LOGIN[0], "sasl.password": LOGIN[1]}
TIMEOUT = 120


def observe(action, result):
    print(action, ascii(result), sep="\t", flush=True)


def create(topic, config):
    admin = AdminClient(BASE)
    admin.create_topics([NewTopic(topic, 1, config=config)])[topic].result()


def send(producer, topic, values, **options):
    """Returns the offset or the error of each record."""
    results = []

    def delivered(error, message):
        results.append(error.name() if error else message.offset())

    for value in values:
        producer.produce(topic, value, on_delivery=delivered, **options)
    producer.flush(TIMEOUT)
    return results


def consumer_of(group, config=None):
    start = {"auto.offset.reset": "earliest", "enable.partition.eof": True}
    return Consumer({**BASE, "group.id": group, **start, **(config or {})})


def until_end(consumer):
    messages = []
    while not (message := consumer.poll(TIMEOUT)).error():
        messages.append(message)
    if message.error().code() != KafkaError._PARTITION_EOF:
        raise KafkaException(message.error())
    return messages


def read(topic, config=None):
    consumer = consumer_of(NAME, {"enable.auto.commit": False, **(config or {})})
    consumer.assign([TopicPartition(topic, 0, 0)])
    messages = until_end(consumer)
    consumer.close()
    return messages


def end_of_partition():
    producer = Producer(BASE)
    for _ in range(8):
        observe("produce", send(producer, NAME, ["a", "b", "c"]))
        observe("records before the end", len(read(NAME, {"fetch.wait.max.ms": 10})))


def large_records():
    producer = Producer({**BASE, "message.max.bytes": 10_000_000})
    for limit in (1048588, 5242880):
        topic = f"{NAME}-{limit}"
        create(topic, {"max.message.bytes": str(limit)})
        for size in (1_000_000, 3_000_000, 6_000_000):
            observe(f"{size} bytes, limit {limit}", send(producer, topic, [b"x" * size]))
        observe("read", [len(each.value()) for each in read(topic)])


def timestamps():
    producer = Producer(BASE)
    for kind in ("CreateTime", "LogAppendTime"):
        topic = f"{NAME}-{kind}"
        create(topic, {"message.timestamp.type": kind})
        start = int(time.time() * 1000)
        observe("produce", send(producer, topic, list("abcdefg"), timestamp=1234))
        stamps = [each.timestamp() for each in read(topic)]
        now = range(start - 1000, int(time.time() * 1000) + 1000)
        observe(kind, [(code, "now" if stamp in now else stamp) for code, stamp in stamps])


def compression():
    codecs = ("gzip", "snappy", "lz4", "zstd")
    producers = [Producer({**BASE, "compression.type": each}) for each in ("none", *codecs)]
    topics = {f"{NAME}-{each}": each for each in ("uncompressed", *codecs)}
    for topic, codec in topics.items():
        create(topic, {"compression.type": codec})
    for topic, codec in topics.items():
        for producer in producers:
            send(producer, topic, ["ab" * 60, None], key="k", headers={"h": "v"})
        messages = read(topic, {"check.crcs": True})
        observe(codec, [(each.key(), each.value(), each.headers()) for each in messages])


def group_ids():
    send(Producer(BASE), NAME, list("abcdefg"))
    for group in ("billing:v2", "my app", "a/../\u00e9?\n"):
        for run in ("first", "second"):
            consumer = consumer_of(group)
            consumer.subscribe([NAME])
            observe(f"{run} run of {group!r}", len(until_end(consumer)))
            consumer.close()


def auto_creation():
    topic = f"{NAME}-missing"
    consumer = consumer_of(topic)
    consumer.subscribe([topic])
    observe("a consumer does not create it", consumer.poll(TIMEOUT).error().name())
    consumer.close()
    observe("a producer creates it", send(Producer(BASE), topic, ["a"]))
    observe("read", [each.value() for each in read(topic)])


def transactions():
    config = {**BASE, "transactional.id": NAME}
    producer = Producer(config)
    producer.init_transactions(TIMEOUT)
    consumer = consumer_of(NAME, {"enable.auto.commit": False})
    group = consumer.consumer_group_metadata()
    for offset, outcome in enumerate(("commit", "abort", "commit", "abort")):
        producer.begin_transaction()
        observe("produce", send(producer, NAME, [outcome] * 3))
        producer.send_offsets_to_transaction([TopicPartition(NAME, 0, offset)], group, TIMEOUT)
        getattr(producer, f"{outcome}_transaction")(TIMEOUT)
        observe(outcome, consumer.committed([TopicPartition(NAME, 0)], TIMEOUT)[0].offset)
    producer.begin_transaction()
    send(producer, NAME, ["fenced"])
    Producer(config).init_transactions(TIMEOUT)
    try:
        producer.commit_transaction(TIMEOUT)
    except KafkaException as error:
        observe("the commit of a fenced producer", error.args[0].name())
    for level in ("read_committed", "read_uncommitted"):
        messages = read(NAME, {"isolation.level": level})
        observe(level, [(each.offset(), each.value()) for each in messages])
    consumer.close()


def recreated_user():
    results = []

    def failed(error):
        if error.code() == KafkaError._AUTHENTICATION:
            results.append(error.name())

    producer = Producer({**BASE, "error_cb": failed})
    producer.produce(NAME, "a", on_delivery=lambda error, _: results.append(error or "stored"))
    while not results:
        producer.poll(0.1)
    observe(f"produce with the {LOGIN[1]} password", results[0])


def throttled_member():
    send(Producer({**BASE, "batch.size": 100_000}), NAME, [b"x" * 1000] * 1400)
    assignments = []
    consumer = consumer_of(NAME, {"session.timeout.ms": 10_000, "enable.auto.commit": False})
    consumer.subscribe([NAME], on_assign=lambda _, partitions: assignments.append(len(partitions)))
    observe("records", len(until_end(consumer)))
    observe("commit", [each.error for each in consumer.commit(asynchronous=False)])
    observe("assignments", assignments)
    consumer.close()


globals()[SCENARIO.replace("-", "_")]()
