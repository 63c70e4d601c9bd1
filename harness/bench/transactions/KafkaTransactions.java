import com.fasterxml.jackson.databind.node.TextNode;
import harness.Topics;
import java.io.FileInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Producers that each commit one record to each of three topics, again and again. The commands are
 * {@code open PRODUCERS} and {@code load MILLISECONDS}.
 *
 * <pre>java -cp 'JARS/*:CLASSES' KafkaTransactions.java CLIENT.properties</pre>
 */
final class KafkaTransactions {
  private static final List<String> TOPICS = List.of("orders", "payments", "audit");
  private static final byte[] VALUE = new byte[256];

  private final Properties settings = new Properties();
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  public static void main(String[] args) throws Exception {
    var bench = new KafkaTransactions();
    try (var file = new FileInputStream(args[0])) {
      bench.settings.load(file);
    }
    new Random().nextBytes(VALUE);
    for (var input = new Scanner(System.in); input.hasNext(); ) {
      try {
        System.out.println(input.next().equals("open") ? bench.open(input.nextInt()) : bench.load(input.nextLong()));
      } catch (Exception error) {
        System.out.println("{\"error\":" + new TextNode(error.toString()) + "}");
      }
    }
    System.exit(0);
  }

  private String open(int count) throws Exception {
    try (var admin = Admin.create(settings)) {
      for (var topic : TOPICS) Topics.create(admin, topic, 1);
    }
    while (producers.size() < count) {
      var own = (Properties) settings.clone();
      own.put("transactional.id", "producer-" + producers.size());
      var producer = new KafkaProducer<>(own, new ByteArraySerializer(), new ByteArraySerializer());
      producer.initTransactions();
      producers.add(producer);
    }
    return "{}";
  }

  private String load(long ms) throws Exception {
    long startNs = System.nanoTime();
    var loops = new ArrayList<Callable<Histogram>>();
    for (var producer : producers) loops.add(() -> commitUntil(producer, startNs + ms * 1_000_000));
    var latenciesUs = new Histogram(3);
    for (var loop : threads.invokeAll(loops)) latenciesUs.add(loop.get());
    return String.format(
        Locale.ROOT,
        "{\"perSecond\":%.0f,\"p50Ms\":%.1f}",
        latenciesUs.getTotalCount() * 1e9 / (System.nanoTime() - startNs),
        latenciesUs.getValueAtPercentile(50) / 1000.0);
  }

  /** A commit throws if one of its records has failed. */
  private static Histogram commitUntil(KafkaProducer<byte[], byte[]> producer, long untilNs) {
    var latenciesUs = new Histogram(3);
    for (long startNs; (startNs = System.nanoTime()) < untilNs; ) {
      producer.beginTransaction();
      for (var topic : TOPICS) producer.send(new ProducerRecord<>(topic, VALUE));
      producer.commitTransaction();
      latenciesUs.recordValue((System.nanoTime() - startNs) / 1000);
    }
    return latenciesUs;
  }
}
