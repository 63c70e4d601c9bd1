import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Measures the cases of peers/measure.ts in the same way, each time in a new topic. */
final class PeersLoad implements KafkaDriver.Load {
  private static final byte[] VALUE = "x".repeat(256).getBytes();
  private static final int CASES = 5;
  private static final int READ_RECORDS_MAX = 200_000;

  private final KafkaDriver driver;
  private String topic;
  private long leadInMs;
  private long measuredMs;
  private long records;

  private record Run(long records, long elapsedNs, Histogram latenciesUs) {}

  PeersLoad(KafkaDriver driver) {
    this.driver = driver;
  }

  /** See Turn in peers/system.ts. */
  public ObjectNode run(String leadIn, long ms) throws Exception {
    topic = driver.createTopic(1);
    leadInMs = Long.parseLong(leadIn);
    measuredMs = ms / CASES;
    records = 0;
    var speeds = KafkaDriver.object();
    try (var single = driver.producer(Map.of("linger.ms", 0));
        var batches = driver.producer(Map.of("linger.ms", 5, "batch.size", 1 << 20, "buffer.memory", 1 << 26))) {
      speeds.set("one", measure(single, 1));
      speeds.set("inFlight64", measure(single, 64));
      speeds.set("inFlight1000", measure(single, 1000));
      speeds.set("most", measure(batches, 50_000));
      speeds.set("read", read());
    }
    driver.deleteTopic(topic);
    double product = 1;
    for (var speed : speeds) product *= speed.get("recordsPerSecond").asDouble();
    return speeds.put("recordsPerSecond", Math.pow(product, 1.0 / CASES));
  }

  private ObjectNode measure(KafkaProducer<byte[], byte[]> producer, int inFlight) throws Exception {
    // The first record waits for a connection and a producer id.
    producer.send(new ProducerRecord<>(topic, VALUE)).get();
    append(producer, inFlight, leadInMs);
    var run = append(producer, inFlight, measuredMs);
    records += run.records;
    return KafkaDriver.speed(run.records, run.elapsedNs, run.latenciesUs);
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
    return new Run(count, System.nanoTime() - began, latenciesUs);
  }

  private ObjectNode read() {
    var partition = new TopicPartition(topic, 0);
    long limit = Math.min(records, READ_RECORDS_MAX);
    try (var consumer = driver.consumer(Map.of())) {
      consumer.assign(List.of(partition));
      read(consumer, partition, limit, leadInMs);
      long perSecond = read(consumer, partition, limit, measuredMs);
      return KafkaDriver.object().put("recordsPerSecond", perSecond).putNull("p50Ms").putNull("p99Ms");
    }
  }

  /** Reads the first records again and again. Returns the records per second. */
  private static long read(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition, long limit, long ms) {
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
    return Math.round(total * 1e9 / (System.nanoTime() - began));
  }
}
