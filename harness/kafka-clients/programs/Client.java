import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.*;

/** Kafka's Java client. ../client.ts describes the commands. */
public class Client {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    for (int i = 2; i < args.length; i++) settings.put(args[i].split("=", 2)[0], args[i].split("=", 2)[1]);
    switch (args[0]) {
      case "produce" -> produce(args[1], settings);
      case "count" -> count(args[1], settings);
      case "consume" -> consume(args[1], settings);
      case "describe" -> describe(args[1], settings);
      default -> {
        settings.load(Client.class.getResourceAsStream("/kafka/kafka-version.properties"));
        System.out.println(settings.get("version"));
      }
    }
  }

  static void produce(String topic, Properties settings) throws Exception {
    var byCodec = new LinkedHashMap<String, List<String[]>>();
    for (var line : new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().toList()) {
      var fields = line.split("\t");
      byCodec.computeIfAbsent(fields[0], codec -> new ArrayList<>()).add(fields);
    }
    settings.put("enable.idempotence", "true");
    for (var codec : byCodec.keySet()) {
      settings.put("compression.type", codec);
      try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        var isTransactional = settings.containsKey("transactional.id");
        if (isTransactional) {
          producer.initTransactions();
          producer.beginTransaction();
        }
        var acks = new ArrayList<Future<RecordMetadata>>();
        for (var fields : byCodec.get(codec)) {
          var record = new ProducerRecord<>(topic, fields[1], fields[2].equals("NULL") ? null : fields[2]);
          record.headers().add("codec", codec.getBytes(UTF_8));
          acks.add(producer.send(record));
        }
        for (var ack : acks) print("ack", ack.get().partition(), ack.get().offset());
        if (isTransactional) producer.commitTransaction();
      }
    }
  }

  static void count(String topic, Properties settings) throws Exception {
    var input = CompletableFuture.runAsync(() -> new Scanner(System.in).hasNext());
    settings.put("enable.idempotence", "false");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      var acks = new ArrayList<Future<RecordMetadata>>();
      while (!input.isDone()) {
        var record = new ProducerRecord<String, String>(topic, String.valueOf(acks.size()));
        acks.add(producer.send(record, (ack, error) -> print("ack", ack.partition(), ack.offset())));
        Thread.sleep(10);
      }
      for (var ack : acks) ack.get();
    }
  }

  static void consume(String topic, Properties settings) {
    var input = CompletableFuture.runAsync(() -> new Scanner(System.in).hasNext());
    settings.put("auto.offset.reset", "earliest");
    settings.putIfAbsent("auto.commit.interval.ms", "200");
    if (!settings.containsKey("group.protocol")) settings.put("heartbeat.interval.ms", "500");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      var listener = new ConsumerRebalanceListener() {
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          for (var each : partitions) print("assigned", each.partition());
        }

        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
          for (var each : partitions) print("revoked", each.partition());
        }
      };
      if (topic.startsWith("^")) consumer.subscribe(new SubscriptionPattern(topic), listener);
      else consumer.subscribe(List.of(topic), listener);
      while (!input.isDone()) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          var headers = new StringJoiner(",");
          for (var header : record.headers()) headers.add(header.key() + "=" + new String(header.value(), UTF_8));
          print("record", record.partition(), record.offset(), record.key(), record.value(), headers);
        }
      }
    }
  }

  /** Makes the calls of consoles, for a topic and the group with its name. See ../monitoring.ts. */
  static void describe(String topic, Properties settings) throws Exception {
    try (var admin = Admin.create(settings)) {
      var names = List.of(topic);
      var cluster = admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
      var ids = cluster.nodes().get().stream().map(Node::id).toList();
      print("brokers", ids.size());
      report("cluster", () -> new TreeSet<>(cluster.authorizedOperations().get()));
      report("topic", () -> new TreeSet<>(admin.describeTopics(names, new DescribeTopicsOptions().includeAuthorizedOperations(true))
          .allTopicNames().get().get(topic).authorizedOperations()));
      report("group", () -> new TreeSet<>(admin.describeConsumerGroups(names, new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true))
          .all().get().get(topic).authorizedOperations()));
      var dirs = admin.describeLogDirs(ids).allDescriptions().get().values().stream().flatMap(each -> each.values().stream()).toList();
      var replicas = dirs.stream().flatMap(dir -> dir.replicaInfos().entrySet().stream()).toList();
      print("disks", dirs.stream().filter(dir -> dir.totalBytes().isPresent()).count());
      print("replicas", replicas.stream().filter(each -> each.getKey().topic().equals(topic) && each.getValue().size() > 0).count());
      print("seesOthers", replicas.stream().anyMatch(each -> !each.getKey().topic().equals(topic)));
      var first = new TopicPartition(topic, 0);
      report("reassignments", () -> admin.listPartitionReassignments(Set.of(first)).reassignments().get());
      report("hasProducers", () -> !admin.describeProducers(List.of(first)).all().get().get(first).activeProducers().isEmpty());
      report("voters", () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size());
      report("quotas", () -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
      report("features", () -> admin.describeFeatures().featureMetadata().get().finalizedFeatures());
      report("acls", () -> admin.describeAcls(AclBindingFilter.ANY).values().get());
    }
  }

  static void report(String name, Callable<Object> call) throws Exception {
    try {
      print(name, call.call());
    } catch (ExecutionException error) {
      print(name, error.getCause().getClass().getSimpleName());
    }
  }

  static void print(Object... fields) {
    var line = new StringJoiner("\t");
    for (var field : fields) line.add(Objects.toString(field, "NULL"));
    System.out.println(line);
  }
}
