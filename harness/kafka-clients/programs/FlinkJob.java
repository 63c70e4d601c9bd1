import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.runtime.state.*;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Writes the numbers below 500 exactly once, 100 for each checkpoint, and fails once on the way.
 * Arguments: the brokers, and how the sink names its transactions.
 */
public class FlinkJob {
  public static void main(String[] args) throws Exception {
    var settings = Map.of(
        "parallelism.default", "1",
        "execution.checkpointing.interval", "200 ms",
        "restart-strategy.type", "fixed-delay",
        "restart-strategy.fixed-delay.attempts", "1",
        "rest.bind-address", "127.0.0.1",
        "jobmanager.bind-host", "127.0.0.1");
    var numbers = new DataGeneratorSource<Long>(n -> n, 500, RateLimiterStrategy.perCheckpoint(100), Types.LONG);
    var serializer =
        KafkaRecordSerializationSchema.builder().setTopic("flink").setValueSerializationSchema(new SimpleStringSchema());
    var sink = KafkaSink.<String>builder()
        .setBootstrapServers(args[0])
        .setRecordSerializer(serializer.build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(args[1])
        .setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(args[1]));
    var job = StreamExecutionEnvironment.createLocalEnvironment(Configuration.fromMap(settings));
    job.fromSource(numbers, WatermarkStrategy.noWatermarks(), "numbers").map(new FailOnce()).sinkTo(sink.build());
    job.execute();
  }

  /** The sink flushes before a snapshot, so this failure leaves records in an open transaction. */
  static class FailOnce implements MapFunction<Long, String>, CheckpointedFunction {
    private boolean isRestored;
    private long last;

    public void initializeState(FunctionInitializationContext context) {
      isRestored = context.isRestored();
    }

    public String map(Long number) {
      last = number;
      return number.toString();
    }

    public void snapshotState(FunctionSnapshotContext context) {
      if (!isRestored && last >= 250) throw new IllegalStateException("a planned failure");
    }
  }
}
