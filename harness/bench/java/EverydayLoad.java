import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** The calls of everyday/systems/brokers.ts, on one broker. Each answers with its time. */
final class EverydayLoad implements KafkaDriver.Load {
  private static final Duration POLL = Duration.ofSeconds(1);
  /** A consumer would otherwise wait for the answer to its last fetch. */
  private static final CloseOptions AT_ONCE = CloseOptions.timeout(Duration.ofMillis(20));

  private final KafkaDriver driver;
  private final Map<String, KafkaProducer<byte[], byte[]>> producers = new HashMap<>();
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private List<byte[]> values;
  /** A call sets it again after its preparation. */
  private long beganNs;

  EverydayLoad(KafkaDriver driver) {
    this.driver = driver;
  }

  /** @param call its name and its arguments, separated by commas */
  public ObjectNode run(String call, long number) throws Exception {
    var words = call.split(",");
    int count = Math.toIntExact(number);
    beganNs = System.nanoTime();
    switch (words[0]) {
      case "readValues" -> values = Files.readAllLines(Path.of(words[1])).stream().map(String::getBytes).toList();
      case "createTopic" -> create(List.of(words[1]), count);
      case "createTopics" -> create(IntStream.range(0, count).mapToObj(at -> words[1] + at).toList(), 1);
      case "listTopics" -> list(words[1], count);
      case "produce" -> produce(words[1], words[2], count);
      case "produceSingly" -> produceSingly(words[1], count);
      case "consume" -> {
        return consume(words[1], count);
      }
      case "subscribe" -> {
        return subscribe(words[1]);
      }
      default -> throw new IllegalArgumentException("expected the name of a call, found " + words[0]);
    }
    return elapsed();
  }

  private void create(List<String> names, int partitions) throws Exception {
    var topics = names.stream().map(name -> new NewTopic(name, partitions, (short) 1)).toList();
    driver.admin.createTopics(topics).all().get();
  }

  private void list(String prefix, int count) throws Exception {
    var names = driver.admin.listTopics().names().get();
    expect("topics", count, names.stream().filter(name -> name.startsWith(prefix)).count());
  }

  private void produce(String topic, String compression, int count) throws Exception {
    // A batch must stay below the limit of a Kafka broker, which is about 1 MiB.
    var settings = Map.of("linger.ms", 5, "batch.size", 1_000_000, "compression.type", compression);
    var producer = producers.computeIfAbsent(compression, name -> driver.producer(settings));
    producer.partitionsFor(topic);
    beganNs = System.nanoTime();
    for (int at = 0; at < count; at++) send(producer, topic, 0, at);
    flush(producer);
  }

  /** Each batch has one record, and the partitions take turns. */
  private void produceSingly(String topic, int count) throws Exception {
    try (var producer = driver.producer(Map.of("linger.ms", 0))) {
      int partitions = producer.partitionsFor(topic).size();
      for (int at = 0; at < count; at++) {
        if (at % partitions == 0) flush(producer);
        send(producer, topic, at % partitions, at / partitions);
      }
      flush(producer);
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, String topic, int partition, long offset) {
    producer.send(
        new ProducerRecord<>(topic, partition, null, valueAt(offset)),
        (metadata, error) -> {
          if (error != null) failure.set(error);
        });
  }

  private void flush(KafkaProducer<byte[], byte[]> producer) throws Exception {
    producer.flush();
    if (failure.get() != null) throw failure.getAndSet(null);
  }

  /** Reads a topic that one call has filled. */
  private ObjectNode consume(String topic, int count) {
    var consumer = newConsumer(Map.of());
    try {
      var partitions = consumer.partitionsFor(topic);
      consumer.assign(partitions.stream().map(each -> new TopicPartition(topic, each.partition())).toList());
      var nextOffsets = new long[partitions.size()];
      beganNs = System.nanoTime();
      long found = 0;
      while (found < count) {
        for (var record : consumer.poll(POLL)) {
          expect("as the next offset", nextOffsets[record.partition()]++, record.offset());
          if (!Arrays.equals(record.value(), valueAt(record.offset()))) {
            throw new IllegalStateException("expected another value at offset " + record.offset());
          }
          found++;
        }
      }
      expect("records", count, found);
      return elapsed();
    } finally {
      consumer.close(AT_ONCE);
    }
  }

  /** Joins a new group, and waits for its first record. */
  private ObjectNode subscribe(String topic) {
    var consumer = newConsumer(Map.of("group.id", UUID.randomUUID().toString()));
    try {
      beganNs = System.nanoTime();
      consumer.subscribe(List.of(topic));
      var records = consumer.poll(POLL);
      while (records.isEmpty()) records = consumer.poll(POLL);
      expect("as the first offset", 0, records.iterator().next().offset());
      return elapsed();
    } finally {
      consumer.close(AT_ONCE);
    }
  }

  private KafkaConsumer<byte[], byte[]> newConsumer(Map<String, ?> more) {
    var settings = new HashMap<String, Object>(more);
    settings.put("auto.offset.reset", "earliest");
    return driver.consumer(settings);
  }

  private byte[] valueAt(long offset) {
    return values.get((int) (offset % values.size()));
  }

  private ObjectNode elapsed() {
    return KafkaDriver.object().put("ms", (System.nanoTime() - beganNs) / 1e6);
  }

  private static void expect(String what, long expected, long found) {
    if (found != expected) throw new IllegalStateException("expected " + expected + " " + what + ", found " + found);
  }
}
