package main

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// By default, franz-go is idempotent, partitions by murmur2 and assigns cooperatively.
type franzClient struct{ settings }

var franzCodecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

func (c franzClient) connect(options ...kgo.Opt) *kgo.Client {
	logger := kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)
	options = append(options, kgo.SeedBrokers(c.brokers()...), kgo.DialTLSConfig(c.tls()), kgo.WithLogger(logger))
	if token, ok := c.settings["sasl.password"]; ok {
		options = append(options, kgo.SASL(plain.Auth{User: c.settings["sasl.username"], Pass: token}.AsMechanism()))
	}
	return must(kgo.NewClient(options...))
}

func (c franzClient) produce(topic, codec string, records []record) {
	producer := c.connect(kgo.ProducerBatchCompression(franzCodecs[codec]))
	defer producer.Close()
	headers := []kgo.RecordHeader{{Key: "codec", Value: []byte(codec)}}
	var all []*kgo.Record
	for _, each := range records {
		all = append(all, &kgo.Record{Topic: topic, Key: each.key, Value: each.value, Headers: headers})
	}
	for _, result := range producer.ProduceSync(context.Background(), all...) {
		check(result.Err)
		printAck(result.Record.Partition, result.Record.Offset)
	}
}

func (c franzClient) consume(ctx context.Context, topic string) {
	announce := func(event string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			for _, each := range partitions {
				printPartitions(event, each)
			}
		}
	}
	options := []kgo.Opt{
		kgo.ConsumerGroup(c.settings["group.id"]),
		kgo.ConsumeTopics(topic),
		kgo.HeartbeatInterval(500*time.Millisecond),
		kgo.AutoCommitInterval(200*time.Millisecond),
		kgo.OnPartitionsAssigned(announce("assigned")),
		kgo.OnPartitionsRevoked(announce("revoked")),
	}
	if c.settings["group.protocol"] == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	if strings.HasPrefix(topic, "^") {
		options = append(options, kgo.ConsumeRegex())
	}
	consumer := c.connect(options...)
	defer consumer.Close()
	for fetches := consumer.PollFetches(ctx); ctx.Err() == nil; fetches = consumer.PollFetches(ctx) {
		check(fetches.Err())
		for _, each := range fetches.Records() {
			var headers []string
			for _, header := range each.Headers {
				headers = append(headers, header.Key+"="+string(header.Value))
			}
			printRecord(each.Partition, each.Offset, each.Key, each.Value, headers)
		}
	}
}
