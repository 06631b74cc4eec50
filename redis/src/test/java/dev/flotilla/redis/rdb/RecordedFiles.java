package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Loads and parses RDB files saved by real Redis and Valkey servers. */
final class RecordedFiles {
  static final List<String> NAMES =
      List.of("redis-6.2.rdb", "redis-7.0.rdb", "redis-8.8.rdb", "valkey-9.1.rdb");
  static final RdbLimits LIMITS = new RdbLimits(1 << 20, 1 << 20);

  /** A time between the two expiry times of the recorded hash fields. */
  static final long NOW = 4_500_000_000_000L;

  record Found(KeyType type, OptionalLong expiry, List<Element> elements, RdbValue value) {}

  private RecordedFiles() {}

  static byte[] bytes(String name) {
    try (InputStream in = RecordedFiles.class.getResourceAsStream("/rdb/" + name)) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<String> commands() {
    return new String(bytes("common.txt"), StandardCharsets.UTF_8).lines().toList();
  }

  static Map<String, Found> read(byte[] file) {
    return read(file, LIMITS, _ -> {});
  }

  /** Returns the file's keys, indexed by database and name, as in {@code 0/text}. */
  static Map<String, Found> read(
      byte[] file, RdbLimits limits, Consumer<RdbFileReader.Content> others) {
    Map<String, Found> keys = new TreeMap<>();
    RdbFileReader reader = new RdbFileReader(new ByteArrayInputStream(file), limits, NOW);
    for (RdbFileReader.Content next = reader.next(); next != null; next = reader.next()) {
      if (next instanceof RdbFileReader.Key key) {
        List<Element> elements = new ArrayList<>();
        RdbValue value = reader.value(elements::add);
        keys.put(
            key.database() + "/" + key.name().toStringUtf8(),
            new Found(key.type(), key.expiresAtMillis(), elements, value));
      } else {
        others.accept(next);
      }
    }
    return keys;
  }

  static Found ofPayload(ByteString bytes) {
    RdbPayload payload = RdbPayload.parse(bytes).orElseThrow();
    RdbInput in = payload.body();
    RdbValueReader reader = new RdbValueReader(in, payload.version(), LIMITS, NOW);
    int code = in.u8();
    List<Element> elements = new ArrayList<>();
    RdbValue value = reader.read(code, elements::add);
    return new Found(reader.typeOf(code), OptionalLong.empty(), elements, value);
  }

  /** Wraps arbitrary bytes in a DUMP payload with a valid checksum. */
  static ByteString sealed(ByteString body) {
    return RdbPayload.write(out -> out.bytes(body));
  }
}
