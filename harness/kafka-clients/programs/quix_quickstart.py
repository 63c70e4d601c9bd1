"""Sends two messages, and counts their words until it is terminated. Argument: the broker."""

import sys

from quixstreams import Application

app = Application(broker_address=sys.argv[1], consumer_group="quix", auto_offset_reset="earliest")
messages = app.topic("quix-messages")

with app.get_producer() as producer:
    for chat, text in ("alice", "to be or"), ("bob", "not to be"):
        message = messages.serialize(key=chat, value={"text": text})
        producer.produce(topic=messages.name, key=message.key, value=message.value)


def count(row, state):
    total = state.get("total", 0) + 1
    state.set("total", total)
    return total


words = app.dataframe(messages).apply(lambda row: [{"word": word} for word in row["text"].split()], expand=True)
words.group_by("word").apply(count, stateful=True).to_topic(app.topic("quix-counts"))
app.run()
