package main

import (
	"context"
	"fmt"

	"github.com/segmentio/kafka-go"
)

// kafkaGoQuickstart sends three records to a new topic, and prints them.
func kafkaGoQuickstart(broker string) {
	ctx := context.Background()
	writer := &kafka.Writer{Addr: kafka.TCP(broker), Topic: "kafka-go", AllowAutoTopicCreation: true}
	check(writer.WriteMessages(ctx,
		kafka.Message{Value: []byte("one")},
		kafka.Message{Value: []byte("two")},
		kafka.Message{Value: []byte("three")},
	))
	check(writer.Close())

	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{broker}, GroupID: "kafka-go", Topic: "kafka-go"})
	for range 3 {
		message := must(reader.ReadMessage(ctx))
		fmt.Println("received", message.Offset, string(message.Value))
	}
	check(reader.Close())
}
