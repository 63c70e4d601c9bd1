import harness.Topics;
import java.io.FileInputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Measures the cases of measure.ts through Kafka's Java client, in the same way. Each line of standard
 * input is LEAD_IN_MS MEASURED_MS. It runs all cases in a new topic, and is answered with JSON.
 *
 * <pre>java -cp 'JARS/*:CLASSES' KafkaBench.java CLIENT.properties</pre>
 */
final class KafkaBench {
  private static final byte[] VALUE = "x".repeat(256).getBytes();
  private static final int READ_RECORDS_MAX = 200_000;

  private final Properties settings = new Properties();
  private final String topic = "bench-" + System.currentTimeMillis();
  private final long leadInMs;
  private final long measuredMs;
  private long records;

  private record Run(long records, double elapsedMs, Histogram latenciesUs) {}

  private KafkaBench(String path, long leadInMs, long measuredMs) throws Exception {
    try (var file = new FileInputStream(path)) {
      settings.load(file);
    }
    this.leadInMs = leadInMs;
    this.measuredMs = measuredMs;
  }

  public static void main(String[] args) throws Exception {
    for (var input = new Scanner(System.in); input.hasNext(); ) {
      var bench = new KafkaBench(args[0], input.nextLong(), input.nextLong());
      bench.createTopic();
      var speeds = bench.measureAll();
      bench.deleteTopic();
      System.out.println(speeds);
    }
  }

  private String measureAll() throws Exception {
    try (var single = producer(Map.of("linger.ms", 0));
        var batches = producer(Map.of("linger.ms", 5, "batch.size", 1 << 20, "buffer.memory", 1 << 26))) {
      return String.format(
          "{\"one\":%s,\"inFlight64\":%s,\"inFlight1000\":%s,\"most\":%s,\"read\":%s}",
          measure(single, 1), measure(single, 64), measure(single, 1000), measure(batches, 50_000), read());
    }
  }

  private void deleteTopic() throws Exception {
    try (var admin = Admin.create(settings)) {
      admin.deleteTopics(List.of(topic)).all().get();
    }
  }

  private void createTopic() throws Exception {
    try (var admin = Admin.create(settings)) {
      Topics.create(admin, topic, 1);
    }
  }

  private KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
    var all = new HashMap<String, Object>(more);
    settings.forEach((name, value) -> all.put((String) name, value));
    all.put("acks", "all");
    return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private String measure(KafkaProducer<byte[], byte[]> producer, int inFlight) throws Exception {
    // The first record waits for a connection and a producer id.
    producer.send(new ProducerRecord<>(topic, VALUE)).get();
    append(producer, inFlight, leadInMs);
    var run = append(producer, inFlight, measuredMs);
    records += run.records;
    var latencies = run.latenciesUs;
    return speed(
        run.records / run.elapsedMs,
        String.format(Locale.ROOT, "%.2f", latencies.getValueAtPercentile(50) / 1000.0),
        String.format(Locale.ROOT, "%.2f", latencies.getValueAtPercentile(99) / 1000.0));
  }

  /** Keeps this number of records in flight. */
  private Run append(KafkaProducer<byte[], byte[]> producer, int inFlight, long ms) throws Exception {
    var latenciesUs = new Histogram(3);
    var failure = new AtomicReference<Exception>();
    var permits = new Semaphore(inFlight);
    long began = System.nanoTime();
    long count = 0;
    while (System.nanoTime() - began < ms * 1_000_000) {
      permits.acquire();
      if (failure.get() != null) throw failure.get();
      long sent = System.nanoTime();
      count += 1;
      producer.send(
          new ProducerRecord<>(topic, VALUE),
          (metadata, error) -> {
            if (error != null) failure.set(error);
            latenciesUs.recordValue((System.nanoTime() - sent) / 1000);
            permits.release();
          });
    }
    permits.acquire(inFlight);
    return new Run(count, (System.nanoTime() - began) / 1e6, latenciesUs);
  }

  private String read() {
    var partition = new TopicPartition(topic, 0);
    long limit = Math.min(records, READ_RECORDS_MAX);
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      read(consumer, partition, limit, leadInMs);
      return speed(read(consumer, partition, limit, measuredMs), "null", "null");
    }
  }

  /** Reads the first records again and again. Returns the records per ms. */
  private static double read(
      KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition, long limit, long ms) {
    long began = System.nanoTime();
    long total = 0;
    while (System.nanoTime() - began < ms * 1_000_000) {
      consumer.seekToBeginning(List.of(partition));
      long found = 0;
      while (found < limit) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.value().length == VALUE.length) found += 1;
        }
      }
      total += found;
    }
    return total / ((System.nanoTime() - began) / 1e6);
  }

  private static String speed(double recordsPerMs, String p50Ms, String p99Ms) {
    long perSecond = Math.round(recordsPerMs * 1000);
    return String.format("{\"recordsPerSecond\":%d,\"p50Ms\":%s,\"p99Ms\":%s}", perSecond, p50Ms, p99Ms);
  }
}
