import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The default producer, and a consumer that lags behind it. `producer-process.ts` describes input
 * and output. The first argument is a file with properties.
 */
public class OverloadClient {
  static final Properties shared = new Properties();
  static final AtomicInteger failures = new AtomicInteger();
  static int partitions;
  static int records;
  static int valueBytes;
  static volatile String topicToRead;

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    shared.load(new FileReader(args[0]));
    partitions = Integer.parseInt(args[1]);
    records = Integer.parseInt(args[2]);
    valueBytes = Integer.parseInt(args[3]);
    new Thread(OverloadClient::lag).start();
    var producer = new KafkaProducer<>(shared, new ByteArraySerializer(), new ByteArraySerializer());
    var input = new BufferedReader(new InputStreamReader(System.in));
    System.out.println("next");
    for (String topic; (topic = input.readLine()) != null; System.out.println("next")) {
      topicToRead = topic;
      fill(producer, topic);
    }
    producer.flush();
    System.out.println("refused " + (failures.get() + retriesOf(producer)));
    Runtime.getRuntime().halt(0);
  }

  /** `send` blocks while the producer's buffer is full. */
  static void fill(KafkaProducer<byte[], byte[]> producer, String topic) {
    var open = new AtomicInteger(records);
    for (int next = 0; next < records; next++) {
      int number = next;
      producer.send(new ProducerRecord<>(topic, number % partitions, null, valueOf(number)), (where, error) -> {
        if (error != null) {
          failures.incrementAndGet();
          System.err.println(error);
          System.out.println("failed " + topic + " " + number);
        }
        if (open.decrementAndGet() == 0) System.out.println("full " + topic);
      });
    }
  }

  static byte[] valueOf(int number) {
    byte[] digits = Integer.toString(number).getBytes();
    byte[] value = Arrays.copyOf(digits, valueBytes);
    Arrays.fill(value, digits.length, valueBytes, (byte) '.');
    return value;
  }

  /** The number of records that were sent again, after an error or a timeout. */
  static long retriesOf(KafkaProducer<?, ?> producer) {
    return producer.metrics().entrySet().stream()
        .filter(metric -> metric.getKey().group().equals("producer-metrics"))
        .filter(metric -> metric.getKey().name().equals("record-retry-total"))
        .map(metric -> ((Number) metric.getValue().metricValue()).longValue())
        .findAny()
        .orElseThrow();
  }

  static void lag() {
    Properties settings = new Properties();
    settings.putAll(shared);
    settings.put("auto.offset.reset", "earliest");
    settings.put("max.poll.records", "200");
    var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    for (String assigned = null; ; ) {
      String topic = topicToRead;
      if (topic != null && !topic.equals(assigned)) {
        consumer.assign(IntStream.range(0, partitions).mapToObj(index -> new TopicPartition(topic, index)).toList());
        assigned = topic;
      }
      if (assigned != null) consumer.poll(Duration.ofMillis(100));
      try {
        Thread.sleep(100);
      } catch (InterruptedException error) {
        throw new IllegalStateException(error);
      }
    }
  }
}
