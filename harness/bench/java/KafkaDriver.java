import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.FileInputStream;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.concurrent.ExecutionException;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Kafka's Java client in all benchmarks. It answers the commands of comparison/system.ts.
 *
 * <pre>java -cp 'JARS/*:CLASSES' KafkaDriver CLIENT.properties BENCHMARK</pre>
 */
final class KafkaDriver {
  /** The load of one benchmark. The command {@code open} calls its constructor. */
  interface Load {
    ObjectNode run(String load, long ms) throws Exception;

    default void drain() throws Exception {}

    default void close() throws Exception {}
  }

  private final Properties settings = new Properties();
  private final String benchmark;
  final Admin admin;
  private Load load;
  private int topicsCreated;

  public static void main(String[] args) throws Exception {
    var driver = new KafkaDriver(args[0], args[1]);
    for (var input = new Scanner(System.in); input.hasNext(); ) {
      try {
        System.out.println(driver.execute(input));
      } catch (Exception error) {
        System.out.println(object().put("error", error.toString()));
      }
    }
    System.exit(0);
  }

  private KafkaDriver(String settingsPath, String benchmark) throws Exception {
    try (var file = new FileInputStream(settingsPath)) {
      settings.load(file);
    }
    this.benchmark = benchmark;
    admin = Admin.create(settings);
  }

  private ObjectNode execute(Scanner input) throws Exception {
    switch (input.next()) {
      case "load" -> {
        return load.run(input.next(), input.nextLong());
      }
      case "open" -> load = open(input);
      case "drain" -> load.drain();
      default -> load.close();
    }
    return object();
  }

  private Load open(Scanner input) throws Exception {
    return switch (benchmark) {
      case "everyday" -> new EverydayLoad(this);
      case "pipeline" -> new PipelineLoad(this, input.nextInt(), input.nextInt());
      case "transactions" -> new TransactionsLoad(this, input.nextInt());
      default -> new PeersLoad(this);
    };
  }

  /** Returns the name of a new topic. */
  String createTopic(int partitions) throws Exception {
    var name = benchmark + "-" + ++topicsCreated;
    createTopic(name, partitions);
    return name;
  }

  /** Tries until all three brokers have registered. */
  void createTopic(String name, int partitions) throws Exception {
    var topic = new NewTopic(name, partitions, (short) 3).configs(Map.of("min.insync.replicas", "2"));
    while (true) {
      try {
        admin.createTopics(List.of(topic)).all().get();
        return;
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof InvalidReplicationFactorException)) throw error;
        Thread.sleep(100);
      }
    }
  }

  void deleteTopic(String name) throws Exception {
    admin.deleteTopics(List.of(name)).all().get();
  }

  KafkaProducer<byte[], byte[]> producer(Map<String, ?> more) {
    return new KafkaProducer<>(settingsWith(more), new ByteArraySerializer(), new ByteArraySerializer());
  }

  KafkaConsumer<byte[], byte[]> consumer(Map<String, ?> more) {
    return new KafkaConsumer<>(settingsWith(more), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private Properties settingsWith(Map<String, ?> more) {
    var all = (Properties) settings.clone();
    all.putAll(more);
    return all;
  }

  static ObjectNode speed(long records, long elapsedNs, Histogram latenciesUs) {
    return object()
        .put("recordsPerSecond", Math.round(records * 1e9 / elapsedNs))
        .put("p50Ms", Math.round(latenciesUs.getValueAtPercentile(50) / 10.0) / 100.0)
        .put("p99Ms", Math.round(latenciesUs.getValueAtPercentile(99) / 10.0) / 100.0);
  }

  static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }
}
