package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A Redis database that is flushed once while a client reads and overwrites its keys in turn. A
 * write that was acknowledged before the flush must be gone, and one that was sent after it must
 * stay. Only the even keys are written again, so the odd ones show whether a flushed key ever comes
 * back.
 */
final class FlushedDatabase implements SoakWorkload<CheckedRedis> {
  private static final int KEYS = 500;

  private enum Phase {
    BEFORE_FLUSH,
    DURING_FLUSH,
    AFTER_FLUSH
  }

  private record Write(String value, Phase sent, Phase acknowledged) {}

  private final String address;
  private final Map<Integer, Write> lastWrites = new HashMap<>();

  /** The values of failed writes, each with the phase in which it was sent. */
  private final Map<String, Phase> inDoubt = new HashMap<>();

  private volatile Phase phase = Phase.BEFORE_FLUSH;
  private long steps;

  /** Writes every key, so that the flush has work however early it comes. */
  FlushedDatabase(String address) throws IOException {
    this.address = address;
    try (CheckedRedis redis = connect()) {
      redis.call(
          IntStream.range(0, KEYS)
              .mapToObj(key -> key + " initial")
              .collect(Collectors.joining(" ", "MSET ", "")));
    }
    for (int key = 0; key < KEYS; key++) {
      lastWrites.put(key, new Write("initial", Phase.BEFORE_FLUSH, Phase.BEFORE_FLUSH));
    }
  }

  CheckedRedis connect() throws IOException {
    return CheckedRedis.open(address, "SELECT 1");
  }

  void flush() throws IOException {
    try (CheckedRedis redis = connect()) {
      phase = Phase.DURING_FLUSH;
      assertThat(redis.call("FLUSHDB")).isEqualTo("+OK");
      phase = Phase.AFTER_FLUSH;
    }
  }

  @Override
  public void step(CheckedRedis redis) throws IOException {
    int key = (int) (steps++ % KEYS);
    check(redis, key);
    Phase sent = phase;
    if (sent != Phase.AFTER_FLUSH || key % 2 == 0) {
      String value = "value-" + steps;
      inDoubt.put(value, sent);
      assertThat(redis.call("SET " + key + " " + value)).isEqualTo("+OK");
      inDoubt.remove(value);
      lastWrites.put(key, new Write(value, sent, phase));
    }
  }

  @Override
  public void verify(CheckedRedis redis) throws IOException {
    assertThat(lastWrites.values())
        .anyMatch(write -> write.acknowledged() == Phase.BEFORE_FLUSH)
        .anyMatch(write -> write.sent() == Phase.AFTER_FLUSH);
    int present = 0;
    for (int key = 0; key < KEYS; key++) {
      present += check(redis, key) ? 1 : 0;
    }
    assertThat(redis.call("DBSIZE")).isEqualTo(":" + present);
  }

  /** Returns whether the key exists. */
  private boolean check(CheckedRedis redis, int key) throws IOException {
    Phase readSent = phase;
    String found = redis.string("GET " + key).orElse(null);
    Phase readAnswered = phase;
    if (found != null && inDoubt.containsKey(found)) {
      lastWrites.put(key, new Write(found, inDoubt.remove(found), readAnswered));
    }
    Write write = lastWrites.get(key);
    if (write.acknowledged() == Phase.BEFORE_FLUSH && readSent == Phase.AFTER_FLUSH) {
      assertThat(found).as("the flushed key %d", key).isNull();
    } else if (found != null
        || write.sent() == Phase.AFTER_FLUSH
        || readAnswered == Phase.BEFORE_FLUSH) {
      assertThat(found).as("the key %d after %s", key, write).isEqualTo(write.value());
    }
    return found != null;
  }
}
