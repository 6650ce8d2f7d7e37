"""Sends records with one of three clients. closes.ts says how it is called."""

import asyncio
import sys

client, addresses = sys.argv[1:]
SASL = {
    "security_protocol": "SASL_PLAINTEXT",
    "sasl_mechanism": "SCRAM-SHA-256",
    "sasl_plain_username": "ann",
    "sasl_plain_password": "secret",
}


def confluent(options):
    from confluent_kafka import KafkaException, Producer

    renamed = {key.replace("plain_", "").replace("_", "."): options[key] for key in options}
    producer, errors = Producer(renamed), []
    producer.produce("orders", b"v", on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    if errors != [None]:
        raise KafkaException(errors)


def kafka_python(options):
    from kafka import KafkaProducer

    producer = KafkaProducer(**options)
    try:
        producer.send("orders", b"v").get()
    finally:
        producer.close()


async def aio(options):
    from aiokafka import AIOKafkaProducer

    async with AIOKafkaProducer(**options) as producer:
        await producer.send_and_wait("orders", b"v")


SENDERS = {
    "confluent": confluent,
    "kafka-python": kafka_python,
    "aiokafka": lambda options: asyncio.run(aio(options)),
}
for line in sys.stdin:
    try:
        SENDERS[client]({"bootstrap_servers": addresses, **(SASL if line == "sasl\n" else {})})
        print("ok")
    except Exception as error:
        print(repr(error))
