// The clients for Go. The first argument is the module of one, and ../../client.ts describes the rest.
// For kafka-go, the second argument is `version` or the broker.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
)

type settings map[string]string

// A record to produce. The value is nil for null.
type record struct{ key, value []byte }

type client interface {
	produce(topic, codec string, records []record)
	// consume returns after the context has ended.
	consume(ctx context.Context, topic string)
}

func main() {
	module, command := os.Args[1], os.Args[2]
	if command == "version" {
		info, _ := debug.ReadBuildInfo()
		for _, dependency := range info.Deps {
			if strings.HasSuffix(dependency.Path, "/"+module) {
				fmt.Println(strings.TrimPrefix(dependency.Version, "v"))
			}
		}
		return
	}
	if module == "kafka-go" {
		kafkaGoQuickstart(os.Args[2])
		return
	}
	topic, given := os.Args[3], settings{}
	for _, arg := range os.Args[4:] {
		name, value, _ := strings.Cut(arg, "=")
		given[name] = value
	}
	chosen := map[string]client{"franz-go": franzClient{given}, "sarama": saramaClient{given}}[module]
	if command == "produce" {
		produceInput(chosen, topic)
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	chosen.consume(ctx, topic)
}

func produceInput(chosen client, topic string) {
	var codecs []string
	byCodec := map[string][]record{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Split(lines.Text(), "\t")
		codec, next := fields[0], record{key: []byte(fields[1])}
		if fields[2] != "NULL" {
			next.value = []byte(fields[2])
		}
		if byCodec[codec] == nil {
			codecs = append(codecs, codec)
		}
		byCodec[codec] = append(byCodec[codec], next)
	}
	for _, codec := range codecs {
		chosen.produce(topic, codec, byCodec[codec])
	}
}

func (s settings) brokers() []string {
	return strings.Split(s["bootstrap.servers"], ",")
}

func (s settings) tls() *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(s["ssl.ca.location"])))
	if certificate, ok := s["ssl.certificate.location"]; ok {
		config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(certificate, s["ssl.key.location"]))}
	}
	return config
}

func printAck(partition int32, offset int64) {
	fmt.Printf("ack\t%d\t%d\n", partition, offset)
}

func printPartitions(event string, partitions []int32) {
	for _, partition := range partitions {
		fmt.Printf("%s\t%d\n", event, partition)
	}
}

func printRecord(partition int32, offset int64, key, value []byte, headers []string) {
	if value == nil {
		value = []byte("NULL")
	}
	fmt.Printf("record\t%d\t%d\t%s\t%s\t%s\n", partition, offset, key, value, strings.Join(headers, ","))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
