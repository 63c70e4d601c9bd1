import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Producers that each commit one record to each of three topics, again and again. */
final class TransactionsLoad implements KafkaDriver.Load {
  private static final List<String> TOPICS = List.of("orders", "payments", "audit");
  private static final byte[] VALUE = new byte[256];

  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  TransactionsLoad(KafkaDriver driver, int count) throws Exception {
    new Random().nextBytes(VALUE);
    for (var topic : TOPICS) driver.createTopic(topic, 1);
    while (producers.size() < count) {
      var producer = driver.producer(Map.of("transactional.id", "producer-" + producers.size()));
      producer.initTransactions();
      producers.add(producer);
    }
  }

  /** The latencies are those of whole transactions. */
  public ObjectNode run(String load, long ms) throws Exception {
    long startNs = System.nanoTime();
    var loops = new ArrayList<Callable<Histogram>>();
    for (var producer : producers) loops.add(() -> commitUntil(producer, startNs + ms * 1_000_000));
    var latenciesUs = new Histogram(3);
    for (var loop : threads.invokeAll(loops)) latenciesUs.add(loop.get());
    return KafkaDriver.speed(TOPICS.size() * latenciesUs.getTotalCount(), System.nanoTime() - startNs, latenciesUs);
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
