// Prints java.txt, with kafka-clients 4.1.1 and its dependencies in the class path:
//
//     java -cp 'jars/*' Vectors.java > java.txt
import java.nio.ByteBuffer;
import java.util.*;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.protocol.types.*;
import org.apache.kafka.common.record.*;

class Vectors {
  /** Pairs of a request key and its newest offered version. */
  static final int[] NEWEST = {
    0, 9, 1, 13, 2, 7, 3, 12, 8, 9, 9, 9, 10, 4, 11, 7, 12, 4, 13, 4, 14, 5, 15, 5, 16, 5, 17, 1,
    18, 3, 19, 7, 20, 6, 21, 2, 22, 4, 23, 4, 29, 3, 32, 4, 33, 1, 36, 2, 42, 2, 44, 1,
    35, 4, 46, 0, 47, 0, 48, 1, 55, 1, 60, 1, 61, 0, 68, 1, 69, 1, 37, 3,
    24, 3, 25, 3, 26, 3, 28, 3, 65, 0, 66, 0
  };

  public static void main(String[] args) {
    for (int i = 0; i < NEWEST.length; i += 2) {
      ApiKeys api = ApiKeys.forId(NEWEST[i]);
      for (short v = api.oldestVersion(); v <= NEWEST[i + 1]; v++) {
        Struct header = (Struct) sample(RequestHeaderData.SCHEMAS[api.requestHeaderVersion(v)], "");
        header.set("request_api_key", api.id).set("request_api_version", v);
        print("message", api.name, v, hex(header) + hex(api.messageType.requestSchemas()[v]),
            hex(ResponseHeaderData.SCHEMAS[api.responseHeaderVersion(v)])
                + hex(withPresence(api, api.messageType.responseSchemas()[v])));
      }
    }
    for (int v = 0; v <= 3; v++) {
      print("consumer", v, "000" + v + hex(ConsumerProtocolSubscription.SCHEMAS[v]),
          "000" + v + hex(ConsumerProtocolAssignment.SCHEMAS[v]));
    }
    for (Errors error : Errors.values()) print("error", error.name(), error.code());
    print("fetched", hex(MemoryRecords.withRecords(1000, Compression.NONE, records(1)).buffer()));
    for (CompressionType type : CompressionType.values()) {
      int repeats = type == CompressionType.NONE ? 1 : 14000;
      print("batch", type.name, repeats, hex(MemoryRecords.withIdempotentRecords(
          Compression.of(type).build(), (1L << 53) - 1, (short) 3, 41, records(repeats)).buffer()));
    }
  }

  /** Kafka's schemas lack the byte 1 that its messages have before a structure that may be null. */
  static Schema withPresence(ApiKeys api, Schema schema) {
    if (api != ApiKeys.CONSUMER_GROUP_HEARTBEAT) return schema;
    var fields = new ArrayList<>(Arrays.stream(schema.fields()).map(field -> field.def).toList());
    fields.add(fields.indexOf(schema.get("assignment").def), new Field("present", Type.BOOLEAN));
    return new Schema(fields.toArray(Field[]::new));
  }

  static SimpleRecord[] records(int repeats) {
    long time = 1767225600000L;
    Header[] headers = {
      new RecordHeader("\u00e4", "1".getBytes()), new RecordHeader("\u00e4", null),
      new RecordHeader("", new byte[0])
    };
    return new SimpleRecord[] {
      new SimpleRecord(time, "key".getBytes(), "value".repeat(repeats).getBytes(), headers),
      new SimpleRecord(time + 5000000000L, new byte[0], null, headers),
      new SimpleRecord(time - 10, null, new byte[0])
    };
  }

  /** A value that depends on the field's name, like sampleOf in messages.test.ts. */
  static Object sample(Type type, String name) {
    if (type instanceof Schema schema) {
      Struct struct = new Struct(schema);
      for (BoundField field : schema.fields()) {
        struct.set(field, sample(field.def.type, field.def.name.replaceAll("v3_and_below|_", "")));
      }
      return struct;
    }
    if (type instanceof TaggedFields) return new TreeMap<>();
    if (type.isArray()) return new Object[] {sample(type.arrayElementType().get(), name)};
    int n = name.chars().sum() % 127;
    ByteBuffer bytes = ByteBuffer.wrap(new byte[] {(byte) n});
    return switch (type.toString().replaceAll("COMPACT_|NULLABLE_", "")) {
      case "BOOLEAN" -> n % 2 == 1;
      case "INT8" -> (byte) n;
      case "INT16" -> (short) ~n;
      case "INT32" -> n << 20;
      case "INT64" -> ~((long) n << 40);
      case "FLOAT64" -> n / 2.0;
      case "UUID" -> new Uuid(0, n);
      case "STRING" -> "\u00e4" + n;
      case "BYTES" -> bytes;
      default -> MemoryRecords.readableRecords(bytes);
    };
  }

  static String hex(Schema schema) {
    return hex((Struct) sample(schema, ""));
  }

  static String hex(Struct struct) {
    ByteBuffer buffer = ByteBuffer.allocate(struct.sizeOf());
    struct.writeTo(buffer);
    return hex(buffer.flip());
  }

  static String hex(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  static void print(Object... words) {
    System.out.println(String.join(" ", Arrays.stream(words).map(String::valueOf).toList()));
  }
}
