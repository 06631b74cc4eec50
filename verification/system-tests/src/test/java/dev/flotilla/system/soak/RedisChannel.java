package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * A channel of numbered messages. From its first message on, a subscription must get every
 * acknowledged one, once and in order.
 */
final class RedisChannel {
  /** The messages whose PUBLISH failed, and which may therefore arrive late or never. */
  private final Set<Integer> inDoubt = ConcurrentHashMap.newKeySet();

  private int nextMessage;

  SoakWorkload<CheckedRedis> publisher() {
    return redis -> {
      int message = nextMessage++;
      try {
        assertThat(redis.call("PUBLISH news " + message)).startsWith(":");
      } catch (IOException e) {
        inDoubt.add(message);
        throw e;
      }
    };
  }

  Subscription subscribe(String address) throws IOException {
    return new Subscription(CheckedRedis.open(address, "SUBSCRIBE news"));
  }

  final class Subscription implements AutoCloseable {
    private static final int NONE = -1;

    private final CheckedRedis redis;
    private int last = NONE;

    private Subscription(CheckedRedis redis) {
      this.redis = redis;
    }

    void receive() throws IOException {
      int message = Integer.parseInt(CheckedRedis.lastWord(redis.read()));
      if (inDoubt.contains(message)) {
        return;
      }
      if (last != NONE) {
        assertThat(message).as("the message after %d", last).isGreaterThan(last);
        assertThat(IntStream.range(last + 1, message))
            .as("skipped messages")
            .allMatch(inDoubt::contains);
      }
      last = message;
    }

    @Override
    public void close() throws IOException {
      redis.close();
    }
  }
}
