package harness;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;

/** Creates the topics of all benchmarks with Kafka's client, so that they have the same settings. */
public final class Topics {
  /** Tries until all three brokers have registered. */
  public static void create(Admin admin, String name, int partitions) throws Exception {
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
}
