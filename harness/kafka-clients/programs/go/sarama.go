package main

import (
	"context"
	"time"

	"github.com/IBM/sarama"
)

type saramaClient struct{ settings }

func (c saramaClient) config() *sarama.Config {
	config := sarama.NewConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, c.tls()
	config.Net.SASL.User = c.settings["sasl.username"]
	config.Net.SASL.Password, config.Net.SASL.Enable = c.settings["sasl.password"]
	return config
}

func (c saramaClient) produce(topic, codec string, records []record) {
	config := c.config()
	check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	config.Producer.Partitioner = sarama.NewMurmur2Partitioner
	config.Producer.Return.Successes = true
	config.Producer.Idempotent, config.Producer.RequiredAcks, config.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
	producer := must(sarama.NewSyncProducer(c.brokers(), config))
	defer producer.Close()
	var all []*sarama.ProducerMessage
	for _, each := range records {
		all = append(all, &sarama.ProducerMessage{
			Topic:   topic,
			Key:     sarama.ByteEncoder(each.key),
			Value:   sarama.ByteEncoder(each.value),
			Headers: []sarama.RecordHeader{{Key: []byte("codec"), Value: []byte(codec)}},
		})
	}
	check(producer.SendMessages(all))
	for _, each := range all {
		printAck(each.Partition, each.Offset)
	}
}

func (c saramaClient) consume(ctx context.Context, topic string) {
	config := c.config()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Interval = 200 * time.Millisecond
	config.Consumer.Group.Heartbeat.Interval = 500 * time.Millisecond
	group := must(sarama.NewConsumerGroup(c.brokers(), c.settings["group.id"], config))
	defer group.Close()
	// Consume returns at each rebalance.
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{topic}, saramaHandler{topic}); ctx.Err() == nil {
			check(err)
		}
	}
}

type saramaHandler struct{ topic string }

func (h saramaHandler) Setup(session sarama.ConsumerGroupSession) error {
	printPartitions("assigned", session.Claims()[h.topic])
	return nil
}

func (h saramaHandler) Cleanup(session sarama.ConsumerGroupSession) error {
	printPartitions("revoked", session.Claims()[h.topic])
	return nil
}

func (saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for each := range claim.Messages() {
		var headers []string
		for _, header := range each.Headers {
			headers = append(headers, string(header.Key)+"="+string(header.Value))
		}
		printRecord(each.Partition, each.Offset, each.Key, each.Value, headers)
		session.MarkMessage(each, "")
	}
	return nil
}
