import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An idempotent producer, and a group with two members. `kafka-load.ts` describes the output.
 * Arguments: a file with properties, the topic, and its number of partitions.
 */
public class FaultClient {
  /** Then a new producer follows, which each log must register. */
  static final int RECORDS_PER_PRODUCER = 6000;
  /** Then one member leaves and another joins, which continues at the committed offsets. */
  static final long MEMBER_MS = 15000;

  static final Properties shared = new Properties();

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    shared.load(new FileReader(args[0]));
    // The defaults would wait half a minute for each silent node.
    shared.put("request.timeout.ms", "5000");
    shared.put("socket.connection.setup.timeout.ms", "5000");
    shared.put("socket.connection.setup.timeout.max.ms", "10000");
    String topic = args[1];
    new Thread(() -> consume(topic, Long.MAX_VALUE)).start();
    new Thread(() -> {
      while (true) consume(topic, System.currentTimeMillis() + MEMBER_MS);
    }).start();
    produce(topic, Integer.parseInt(args[2]));
    System.out.println("flushed");
  }

  static void produce(String topic, int partitions) throws Exception {
    Properties settings = new Properties();
    settings.putAll(shared);
    settings.put("enable.idempotence", "true");
    settings.put("delivery.timeout.ms", "300000");
    settings.put("max.block.ms", "300000");
    // Small batches, so that several are in flight.
    settings.put("batch.size", "1024");
    for (int number = 0; System.in.available() == 0; ) {
      try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        do {
          int sent = number++;
          producer.send(new ProducerRecord<>(topic, sent % partitions, null, "java-" + sent), (where, error) -> {
            if (error != null) fail(error);
            System.out.println("acknowledged " + where.partition() + " " + where.offset() + " java-" + sent);
          });
          if (number % 12 == 0) Thread.sleep(40);
        } while (number % RECORDS_PER_PRODUCER != 0 && System.in.available() == 0);
      }
    }
  }

  static void consume(String topic, long untilMs) {
    Properties settings = new Properties();
    settings.putAll(shared);
    settings.put("group.id", "java");
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", "false");
    settings.put("session.timeout.ms", "6000");
    settings.put("heartbeat.interval.ms", "1000");
    settings.put("max.poll.interval.ms", "10000");
    // Fewer polls and commits leave processor time to the nodes.
    settings.put("fetch.min.bytes", "100000");
    settings.put("fetch.max.wait.ms", "200");
    settings.put("max.poll.records", "2000");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (System.currentTimeMillis() < untilMs) {
        var records = consumer.poll(Duration.ofMillis(200));
        for (var record : records) {
          System.out.println("consumed " + record.partition() + " " + record.offset() + " " + record.value());
        }
        try {
          if (!records.isEmpty()) consumer.commitSync(Duration.ofSeconds(5));
        } catch (RetriableException | CommitFailedException | RebalanceInProgressException error) {
          System.err.println("not committed: " + error);
        }
      }
    }
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }
}
