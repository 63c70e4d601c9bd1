"""kafka-python. ../client.ts describes the commands."""
import itertools
import logging
import select
import sys

import kafka

logging.basicConfig(level=logging.WARNING)


def say(*fields):
    print(*("NULL" if field is None else field.decode() if isinstance(field, bytes) else field for field in fields), sep="\t")


def options_of(settings):
    return {
        "bootstrap_servers": settings["bootstrap.servers"].split(","),
        "security_protocol": settings["security.protocol"],
        "ssl_cafile": settings["ssl.ca.location"],
        "ssl_certfile": settings.get("ssl.certificate.location"),
        "ssl_keyfile": settings.get("ssl.key.location"),
        "sasl_mechanism": settings.get("sasl.mechanism"),
        "sasl_plain_username": settings.get("sasl.username"),
        "sasl_plain_password": settings.get("sasl.password"),
    }


def produce(topic, settings):
    lines = [line.rstrip(b"\n").split(b"\t") for line in sys.stdin.buffer]
    for codec, records in itertools.groupby(lines, lambda fields: fields[0]):
        compression = None if codec == b"none" else codec.decode()
        producer = kafka.KafkaProducer(**options_of(settings), enable_idempotence=True, compression_type=compression)
        acks = [
            producer.send(topic, key=key, value=None if value == b"NULL" else value, headers=[("codec", codec)])
            for _, key, value in records
        ]
        for ack in acks:
            say("ack", ack.get().partition, ack.get().offset)
        producer.close()


class Announcer(kafka.ConsumerRebalanceListener):
    def on_partitions_assigned(self, assigned):
        for each in assigned:
            say("assigned", each.partition)

    def on_partitions_revoked(self, revoked):
        for each in revoked:
            say("revoked", each.partition)


def consume(topic, settings):
    consumer = kafka.KafkaConsumer(
        **options_of(settings),
        group_id=settings["group.id"],
        auto_offset_reset="earliest",
        auto_commit_interval_ms=200,
        heartbeat_interval_ms=500,
    )
    consumer.subscribe([topic], listener=Announcer())
    while not select.select([sys.stdin], [], [], 0)[0]:
        for record in itertools.chain(*consumer.poll(1000).values()):
            headers = ",".join(f"{name}={value.decode()}" for name, value in record.headers)
            say("record", record.partition, record.offset, record.key, record.value, headers)
    consumer.close()


if sys.argv[1] == "version":
    print(kafka.__version__)
else:
    {"produce": produce, "consume": consume}[sys.argv[1]](sys.argv[2], dict(arg.split("=", 1) for arg in sys.argv[3:]))
