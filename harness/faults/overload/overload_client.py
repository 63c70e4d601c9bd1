"""The default producer of librdkafka, and a consumer that lags behind it.

`producer-process.ts` describes input and output. The first argument is settings as JSON.
"""

import json
import os
import queue
import select
import sys
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

partitions, records, value_bytes = map(int, sys.argv[2:5])
errors = []
# The number of records that were sent, with repetitions, from each report of statistics.
sent_counts = []
topics_to_read = queue.SimpleQueue()


def on_error(error):
    errors.append(error)
    print(error, file=sys.stderr)


shared = {**json.loads(sys.argv[1]), "error_cb": on_error}


def fill(producer, topic):
    open_count = records

    def on_delivery(error, message):
        nonlocal open_count
        if error is not None:
            on_error(error)
            print("failed", topic, message.value().decode().rstrip("."))
        open_count -= 1
        if open_count == 0:
            print("full", topic)

    for number in range(records):
        value = (b"%d" % number).ljust(value_bytes, b".")
        while True:
            try:
                producer.produce(topic, value, partition=number % partitions, on_delivery=on_delivery)
                break
            except BufferError:
                producer.poll(0.1)


def next_topic(producer):
    print("next")
    while not select.select([sys.stdin], [], [], 0)[0]:
        producer.poll(0.01)
    return sys.stdin.readline().strip()


def produce():
    """Returns the number of records that were sent again. No callback reports a retry."""

    def on_statistics(text):
        sent_counts.append(json.loads(text)["txmsgs"])

    producer = Producer({**shared, "statistics.interval.ms": 1000, "stats_cb": on_statistics})
    produced = 0
    while topic := next_topic(producer):
        topics_to_read.put(topic)
        fill(producer, topic)
        produced += records
    producer.flush()
    # The first report may have been made before the end.
    wanted = len(sent_counts) + 2
    while len(sent_counts) < wanted:
        producer.poll(0.1)
    if sent_counts[-1] < produced and not errors:
        raise RuntimeError(f"expected at least {produced} sent records in the statistics, found {sent_counts[-1]}")
    return max(0, sent_counts[-1] - produced)


def lag():
    # With its default buffer, the consumer would fetch a whole topic at once.
    settings = {"group.id": "librdkafka", "enable.auto.commit": False, "queued.max.messages.kbytes": 1024}
    consumer = Consumer({**shared, **settings})
    while True:
        while not topics_to_read.empty():
            topic = topics_to_read.get()
            consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])
        for message in consumer.consume(200, 0.1):
            if message.error():
                on_error(message.error())
        time.sleep(0.1)


def fail(raised):
    print(repr(raised.exc_value), file=sys.stderr)
    os._exit(1)


threading.excepthook = fail
threading.Thread(target=lag, daemon=True).start()
repeated = produce()
print(f"{repeated} records were sent again", file=sys.stderr)
print("refused", repeated + len(errors))
os._exit(0)
