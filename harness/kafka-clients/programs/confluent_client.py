"""confluent-kafka, which wraps librdkafka. ../client.ts describes the commands."""
import itertools
import select
import sys

import confluent_kafka


def say(*fields):
    print(*("NULL" if field is None else field.decode() if isinstance(field, bytes) else field for field in fields), sep="\t")


def acknowledged(error, message):
    if error:
        raise confluent_kafka.KafkaException(error)
    say("ack", message.partition(), message.offset())


def produce(topic, settings):
    lines = [line.rstrip("\n").split("\t") for line in sys.stdin]
    for codec, records in itertools.groupby(lines, lambda fields: fields[0]):
        producer = confluent_kafka.Producer(
            {**settings, "enable.idempotence": True, "partitioner": "murmur2_random", "compression.type": codec}
        )
        if "transactional.id" in settings:
            producer.init_transactions()
            producer.begin_transaction()
        for _, key, value in records:
            value = None if value == "NULL" else value
            producer.produce(topic, key=key, value=value, headers={"codec": codec}, on_delivery=acknowledged)
        producer.flush()
        if "transactional.id" in settings:
            producer.commit_transaction()


def count(topic, settings):
    producer = confluent_kafka.Producer(settings)
    values = itertools.count()
    while not select.select([sys.stdin], [], [], 0.01)[0]:
        producer.produce(topic, value=str(next(values)), on_delivery=acknowledged)
        producer.poll(0)
    producer.flush()


def consume(topic, settings):
    def announce(event):
        return lambda _, partitions: [say(event, each.partition) for each in partitions]

    if "group.protocol" not in settings:
        settings["heartbeat.interval.ms"] = 500
    consumer = confluent_kafka.Consumer({"auto.offset.reset": "earliest", "auto.commit.interval.ms": 200, **settings})
    consumer.subscribe([topic], on_assign=announce("assigned"), on_revoke=announce("revoked"))
    while not select.select([sys.stdin], [], [], 0)[0]:
        record = consumer.poll(0.1)
        if record is None:
            continue
        if record.error():
            raise confluent_kafka.KafkaException(record.error())
        headers = ",".join(f"{name}={value.decode()}" for name, value in record.headers() or [])
        say("record", record.partition(), record.offset(), record.key(), record.value(), headers)
    consumer.close()


if sys.argv[1] == "version":
    print(confluent_kafka.__version__)
else:
    {"produce": produce, "count": count, "consume": consume}[sys.argv[1]](sys.argv[2], dict(arg.split("=", 1) for arg in sys.argv[3:]))
