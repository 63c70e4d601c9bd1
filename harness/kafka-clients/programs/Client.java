import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.AppInfoParser;

/** Kafka's Java client. ../client.ts describes the commands. */
public class Client {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    for (int i = 2; i < args.length; i++) settings.put(args[i].split("=", 2)[0], args[i].split("=", 2)[1]);
    switch (args[0]) {
      case "produce" -> produce(args[1], settings);
      case "consume" -> consume(args[1], settings);
      default -> System.out.println(AppInfoParser.getVersion());
    }
  }

  static void produce(String topic, Properties settings) throws Exception {
    var byCodec = new LinkedHashMap<String, List<String[]>>();
    for (var line : new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().toList()) {
      var fields = line.split("\t");
      byCodec.computeIfAbsent(fields[0], codec -> new ArrayList<>()).add(fields);
    }
    settings.put("enable.idempotence", "true");
    for (var codec : byCodec.keySet()) {
      settings.put("compression.type", codec);
      try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        if (settings.containsKey("transactional.id")) producer.initTransactions();
        var acks = new ArrayList<Future<RecordMetadata>>();
        for (var fields : byCodec.get(codec)) {
          var record = new ProducerRecord<>(topic, fields[1], fields[2].equals("NULL") ? null : fields[2]);
          record.headers().add("codec", codec.getBytes(UTF_8));
          acks.add(producer.send(record));
        }
        for (var ack : acks) print("ack", ack.get().partition(), ack.get().offset());
      }
    }
  }

  static void consume(String topic, Properties settings) {
    var input = CompletableFuture.runAsync(() -> new Scanner(System.in).hasNext());
    settings.put("auto.offset.reset", "earliest");
    settings.put("auto.commit.interval.ms", "200");
    settings.put("heartbeat.interval.ms", "500");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          for (var each : partitions) print("assigned", each.partition());
        }

        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
          for (var each : partitions) print("revoked", each.partition());
        }
      });
      while (!input.isDone()) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          var headers = new StringJoiner(",");
          for (var header : record.headers()) headers.add(header.key() + "=" + new String(header.value(), UTF_8));
          print("record", record.partition(), record.offset(), record.key(), record.value(), headers);
        }
      }
    }
  }

  static void print(Object... fields) {
    var line = new StringJoiner("\t");
    for (var field : fields) line.add(Objects.toString(field, "NULL"));
    System.out.println(line);
  }
}
