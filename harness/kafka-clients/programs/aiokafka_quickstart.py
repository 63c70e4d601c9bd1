"""Subscribes to a new topic, sends three records, and prints them. Argument: the broker."""

import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer


async def main(broker):
    consumer = AIOKafkaConsumer("aiokafka", bootstrap_servers=broker, group_id="aiokafka", auto_offset_reset="earliest")
    async with consumer, AIOKafkaProducer(bootstrap_servers=broker) as producer:
        for value in b"one", b"two", b"three":
            await producer.send_and_wait("aiokafka", value)
        for _ in range(3):
            record = await consumer.getone()
            print("received", record.offset, record.value.decode())


asyncio.run(main(sys.argv[1]))
