"""Produces through several token lifetimes with librdkafka's own OIDC client."""
import sys
import time

from confluent_kafka import Producer

address, ca_file, token_url, count = sys.argv[1:]
results, errors = [], []
producer = Producer({
    'bootstrap.servers': address,
    'security.protocol': 'SASL_SSL',
    'ssl.ca.location': ca_file,
    'sasl.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.method': 'oidc',
    'sasl.oauthbearer.client.id': 'shop',
    'sasl.oauthbearer.client.secret': 'secret',
    'sasl.oauthbearer.token.endpoint.url': token_url,
    'error_cb': errors.append,
})
for _ in range(int(count)):
    producer.produce('orders', b'x', on_delivery=lambda error, _: results.append(error))
    producer.poll(0)
    time.sleep(0.2)
producer.flush(30)
print(f'{results.count(None)} records sent, errors: {errors}')
