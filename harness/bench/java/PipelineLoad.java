import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The load of pipeline/sdk-driver.ts, with the default settings of Kafka's Java client. */
final class PipelineLoad implements KafkaDriver.Load {
  private static final int KEY_COUNT = 10_007;
  private static final int IN_FLIGHT_MAX = 20_000;
  private static final int BURST_MAX = 2000;
  private static final long LONE = -1;
  private static final long DRAIN_NS_MAX = 100_000_000_000L;
  private static final byte[] NOISE = new byte[256];

  private record Window(long untilNs, int sampleEvery, AtomicLong records, Histogram latenciesUs) {}

  /** At a fixed rate, record number {@code first} was due at {@code startNs}. */
  private record Pace(long rate, long startNs, long first) {}

  private final KafkaDriver driver;
  private final String topic;
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  /** Whether each producer awaits one record at a time, as in sdk-clients.ts. */
  private final boolean hasClients;
  /** The number of each client's next record. */
  private final long[] nextOfClient;
  /** One for each client that is appending. They continue from one load to the next. */
  private final List<Thread> loops = new ArrayList<>();
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Thread reader = new Thread(this::read);
  private final long[] nextOfKey = LongStream.range(0, KEY_COUNT).toArray();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong repeated = new AtomicLong();
  private long sent;
  private Pace pace = new Pace(0, 0, 0);
  private volatile long arrived;
  private volatile Window window = new Window(System.nanoTime(), 1, new AtomicLong(), new Histogram(3));
  private volatile Exception failure;
  private volatile boolean isDraining;
  private volatile boolean isClosing;
  private final Callback acknowledge =
      (metadata, error) -> {
        if (error == null) acknowledged.incrementAndGet();
        else failure = error;
      };

  PipelineLoad(KafkaDriver driver, int partitions, int clients) throws Exception {
    this.driver = driver;
    new Random().nextBytes(NOISE);
    hasClients = clients > 0;
    nextOfClient = LongStream.range(0, clients).toArray();
    topic = driver.createTopic(partitions);
    while (producers.size() < Math.max(1, clients)) {
      // A client that awaits each record would wait for the default of 5 ms in vain.
      var producer = driver.producer(hasClients ? Map.of("linger.ms", 0) : Map.of());
      producer.partitionsFor(topic);
      producers.add(producer);
    }
    consumer = driver.consumer(Map.of("group.id", topic));
    consumer.subscribe(List.of(topic));
    while (consumer.assignment().size() < partitions) consumer.poll(Duration.ofMillis(100));
    for (var partition : consumer.assignment()) consumer.position(partition);
    reader.start();
    if (hasClients) return;
    while (sent < KEY_COUNT) appendDue();
    while (arrived < sent) pause(50);
  }

  public ObjectNode run(String load, long measuredMs) throws Exception {
    long rate = load.equals("lone") ? LONE : Long.parseLong(load);
    if (hasClients) return loadByClients(rate == LONE ? 1 : producers.size(), measuredMs);
    long startNs = System.nanoTime();
    if (rate != pace.rate) pace = new Pace(rate, startNs, sent);
    window = new Window(startNs + measuredMs * 1_000_000, rate == 0 ? 10 : 1, new AtomicLong(), new Histogram(3));
    while (System.nanoTime() < window.untilNs) {
      if (rate == LONE) {
        append(System.nanoTime());
        // Sends without waiting for linger.ms, and returns after the acknowledgement.
        producers.get(0).flush();
      } else {
        appendDue();
        pause(1);
      }
    }
    return figures(measuredMs);
  }

  private ObjectNode loadByClients(int clients, long measuredMs) throws Exception {
    window = new Window(System.nanoTime() + measuredMs * 1_000_000, 1, new AtomicLong(), new Histogram(3));
    while (loops.size() < clients) {
      int client = loops.size();
      loops.add(new Thread(() -> appendUntilDrain(client)));
      loops.get(client).start();
    }
    pause(measuredMs);
    return figures(measuredMs);
  }

  private void appendUntilDrain(int client) {
    try {
      while (!isDraining) {
        long sentNs = System.nanoTime(), number = nextOfClient[client];
        producers.get(client).send(recordFor(number, sentNs)).get();
        measureAcknowledgement(sentNs, System.nanoTime(), window);
        nextOfClient[client] = numberAfter(number, producers.size());
      }
    } catch (Exception error) {
      failure = error;
    }
  }

  /** As in arrivals.ts. */
  private static long numberAfter(long number, int clients) {
    long key = number % KEY_COUNT;
    return key + clients < KEY_COUNT ? number + clients : number - key + KEY_COUNT + key % clients;
  }

  private synchronized void measureAcknowledgement(long sentNs, long nowNs, Window window) {
    sent += 1;
    acknowledged.incrementAndGet();
    if (nowNs >= window.untilNs) return;
    window.records.incrementAndGet();
    window.latenciesUs.recordValue((nowNs - sentNs) / 1000);
  }

  private synchronized ObjectNode figures(long measuredMs) {
    var speed = KafkaDriver.speed(window.records.get(), measuredMs * 1_000_000, window.latenciesUs);
    return speed.put("repeated", repeated.getAndSet(0));
  }

  public void drain() throws Exception {
    isDraining = true;
    for (var loop : loops) loop.join();
    loops.clear();
    isDraining = false;
    if (failure != null) throw failure;
    long untilNs = System.nanoTime() + DRAIN_NS_MAX;
    pace = new Pace(0, 0, 0);
    while (Math.min(arrived, acknowledged.get()) < sent) {
      if (System.nanoTime() > untilNs) {
        throw new IllegalStateException(
            "of " + sent + " records, " + acknowledged + " were acknowledged and " + arrived + " arrived");
      }
      pause(10);
    }
  }

  public void close() throws Exception {
    isClosing = true;
    reader.join();
    consumer.close();
    for (var producer : producers) producer.close();
    driver.deleteTopic(topic);
  }

  private void appendDue() {
    long rate = pace.rate, startNs = pace.startNs, first = pace.first;
    long due = rate == 0 ? sent + BURST_MAX : first + (System.nanoTime() - startNs) * rate / 1_000_000_000;
    long end = Math.min(due, arrived + IN_FLIGHT_MAX);
    while (sent < end) append(rate == 0 ? System.nanoTime() : startNs + (sent - first) * 1_000_000_000 / rate);
  }

  private void append(long dueNs) {
    producers.get(0).send(recordFor(sent, dueNs), acknowledge);
    sent += 1;
  }

  private ProducerRecord<byte[], byte[]> recordFor(long number, long dueNs) {
    var value = NOISE.clone();
    ByteBuffer.wrap(value).putLong(dueNs).putLong(number);
    return new ProducerRecord<>(topic, ("k" + number % KEY_COUNT).getBytes(), value);
  }

  private void read() {
    try {
      while (!isClosing) {
        var records = consumer.poll(Duration.ofMillis(100));
        if (!records.isEmpty()) handle(records, window);
      }
    } catch (RuntimeException error) {
      failure = error;
    }
  }

  private synchronized void handle(ConsumerRecords<byte[], byte[]> records, Window window) {
    long nowNs = System.nanoTime();
    boolean isMeasured = !hasClients && nowNs < window.untilNs;
    long count = arrived;
    for (var record : records) {
      var value = ByteBuffer.wrap(record.value());
      if (!isNew(value.getLong(8))) continue;
      count += 1;
      if (isMeasured && count % window.sampleEvery == 0) {
        window.latenciesUs.recordValue((nowNs - value.getLong(0)) / 1000);
      }
    }
    if (isMeasured) window.records.addAndGet(count - arrived);
    arrived = count;
  }

  /** The check of arrivals.ts. */
  private boolean isNew(long number) {
    int key = (int) (number % KEY_COUNT);
    if (number < nextOfKey[key]) {
      repeated.incrementAndGet();
      return false;
    }
    if (number != nextOfKey[key]) {
      throw new IllegalStateException("expected record " + nextOfKey[key] + " next for its key, got " + number);
    }
    nextOfKey[key] += KEY_COUNT;
    return true;
  }

  private void pause(long ms) throws Exception {
    Thread.sleep(ms);
    if (failure != null) throw failure;
  }
}
