"""The README loops of two Python clients. versions/clients.ts says how it is called."""

import os
import sys
import threading
import time
import traceback

modules, library, servers, group, rack, *topics = sys.argv[1:]
sys.path.insert(0, modules)


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def report(topic, value, error):
    if error is not None:
        print(error, file=sys.stderr)
    say("acked" if error is None else "failed", topic, value)


def beside(work):
    def repeat():
        while True:
            work()

    threading.Thread(target=repeat, daemon=True).start()


class Confluent:
    def __init__(self):
        import confluent_kafka

        self.library = confluent_kafka
        self.producer = confluent_kafka.Producer({"bootstrap.servers": servers})
        beside(lambda: self.producer.poll(1))

    def send(self, topic, value):
        self.producer.produce(
            topic, value, value, on_delivery=lambda error, _: report(topic, value, error)
        )

    def consume(self):
        configs = {"group.id": group, "client.rack": rack, "auto.offset.reset": "earliest"}
        consumer = self.library.Consumer({"bootstrap.servers": servers, **configs})
        consumer.subscribe(topics)
        while True:
            each = consumer.poll(1)
            if each is None:
                continue
            if each.error():
                print(each.error(), file=sys.stderr)
                continue
            say("read", each.topic(), each.value().decode(), each.partition(), each.offset())


class KafkaPython:
    def __init__(self):
        import kafka

        self.library = kafka
        self.producer = kafka.KafkaProducer(bootstrap_servers=servers.split(","))

    def send(self, topic, value):
        future = self.producer.send(topic, value.encode(), value.encode())
        future.add_callback(lambda _: report(topic, value, None))
        future.add_errback(lambda error: report(topic, value, error))

    def consume(self):
        consumer = self.library.KafkaConsumer(
            *topics,
            bootstrap_servers=servers.split(","),
            group_id=group,
            auto_offset_reset="earliest",
        )
        try:
            for each in consumer:
                say("read", each.topic, each.value.decode(), each.partition, each.offset)
        finally:
            consumer.close()


client = {"librdkafka": Confluent, "kafka-python": KafkaPython}[library]()


def supervise():
    try:
        client.consume()
    except Exception:
        traceback.print_exc()
    say("crashed")
    time.sleep(1)


beside(supervise)
for line in sys.stdin:
    name, *values = line.split()
    for value in values:
        try:
            client.send(name, value)
        except Exception as error:
            report(name, value, error)
os._exit(0)
