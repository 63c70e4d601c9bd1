import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A consumer of `orders`, which prints `consumed VALUE` for each record, and a transactional
 * producer. That reads lines `send TOPIC KEY VALUE`, and then `commit` or `abort`, to which it
 * answers `committed`, `aborted` or its error. The argument is a file with properties.
 */
public class KafkaPrograms {
  static final Properties shared = new Properties();

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    shared.load(new FileReader(args[0]));
    // By default, the consumer would find new partitions after five minutes.
    shared.put("metadata.max.age.ms", "10000");
    new Thread(KafkaPrograms::consume).start();
    produce(new BufferedReader(new InputStreamReader(System.in)));
  }

  static void consume() {
    Properties settings = new Properties();
    settings.putAll(shared);
    settings.put("group.id", "java");
    settings.put("auto.offset.reset", "earliest");
    settings.put("isolation.level", "read_committed");
    settings.put("fetch.min.bytes", "2000");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    while (true) {
      for (var record : consumer.poll(Duration.ofMillis(500))) System.out.println("consumed " + record.value());
    }
  }

  /** After an error, a new producer takes over with the next transaction, as in a restarted job. */
  static void produce(BufferedReader input) throws Exception {
    Properties settings = new Properties();
    settings.putAll(shared);
    settings.put("transactional.id", "checkpoints");
    settings.put("transaction.timeout.ms", "90000");
    KafkaProducer<String, String> producer = null;
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      try {
        if (producer == null) {
          producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
          producer.initTransactions();
        }
        producer.beginTransaction();
        for (; line.startsWith("send "); line = input.readLine()) {
          String[] words = line.split(" ");
          producer.send(new ProducerRecord<>(words[1], 0, words[2], words[3]));
        }
        if (line.equals("commit")) producer.commitTransaction();
        else producer.abortTransaction();
        System.out.println(line.equals("commit") ? "committed" : "aborted");
      } catch (KafkaException error) {
        error.printStackTrace();
        producer.close(Duration.ZERO);
        producer = null;
        while (line.startsWith("send ")) line = input.readLine();
        System.out.println((error + ", caused by " + error.getCause()).replace('\n', ' '));
      }
    }
  }
}
