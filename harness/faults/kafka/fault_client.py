"""An idempotent producer of librdkafka, and a group with two members.

`kafka-load.ts` describes the output. Arguments: settings as JSON, the topic, and its number of
partitions.
"""

import json
import math
import os
import select
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

# Then a new producer follows, which each log must register.
RECORDS_PER_PRODUCER = 6000
# Then one member leaves and another joins, which continues at the committed offsets.
MEMBER_SECONDS = 15

topic, partitions = sys.argv[2], int(sys.argv[3])


def fail(error):
    print(error, file=sys.stderr)
    os._exit(1)


def on_error(error):
    if error.fatal():
        fail(error)


shared = {
    **json.loads(sys.argv[1]),
    "error_cb": on_error,
    # The defaults would wait a minute for each silent node.
    "socket.timeout.ms": 5000,
    "socket.connection.setup.timeout.ms": 5000,
    "reconnect.backoff.max.ms": 1000,
}


def report(event, message):
    offset = -1 if message.offset() is None else message.offset()
    # One write, so that the lines of two threads do not mix.
    sys.stdout.write(f"{event} {message.partition()} {offset} {message.value().decode()}\n")


def on_delivery(error, message):
    if error is not None:
        fail(error)
    report("acknowledged", message)


def is_told_to_stop():
    return bool(select.select([sys.stdin], [], [], 0)[0])


def produce():
    # Small batches, so that several are in flight.
    settings = {"enable.idempotence": True, "batch.num.messages": 50, "request.timeout.ms": 4000}
    first = 0
    while not is_told_to_stop():
        producer = Producer({**shared, **settings})
        for number in range(first, first + RECORDS_PER_PRODUCER):
            producer.produce(topic, f"librdkafka-{number}", partition=number % partitions, on_delivery=on_delivery)
            if number % 12 == 0:
                time.sleep(0.04)
                producer.poll(0)
                if is_told_to_stop():
                    break
        producer.flush()
        first += RECORDS_PER_PRODUCER


def consume(until):
    settings = {
        "group.id": "librdkafka",
        "partition.assignment.strategy": "cooperative-sticky",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
        "max.poll.interval.ms": 10000,
        # Fewer fetches leave processor time to the nodes.
        "fetch.min.bytes": 100000,
        "fetch.wait.max.ms": 200,
    }
    consumer = Consumer({**shared, **settings})
    consumer.subscribe([topic])
    while time.monotonic() < until:
        messages = consumer.consume(2000, 0.2)
        for message in messages:
            if message.error():
                print(message.error(), file=sys.stderr)
            else:
                report("consumed", message)
        try:
            if messages:
                consumer.commit(asynchronous=False)
        except KafkaException as error:
            print(f"not committed: {error}", file=sys.stderr)
    consumer.close()


def come_and_go():
    while True:
        consume(time.monotonic() + MEMBER_SECONDS)


threading.excepthook = lambda raised: fail(repr(raised.exc_value))
threading.Thread(target=consume, args=[math.inf], daemon=True).start()
threading.Thread(target=come_and_go, daemon=True).start()
produce()
sys.stdout.write("flushed\n")
threading.Event().wait()
