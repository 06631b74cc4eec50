package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * A simulated client that checks DBSIZE. As the only client of one Redis database, it creates and
 * flushes keys one command at a time, and so knows the exact size. Only a command with an unknown
 * outcome widens the expected size to a range.
 */
final class DatabaseSizeClient {
  private static final String SELECT = "SELECT 12";
  private static final int KEYS_PER_WRITE = 6;

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private boolean idle = true;
  private int nextKey;

  /** The number of keys whose writes were acknowledged since the last flush began. */
  private int certainKeys;

  /** The number of keys that failed flushes may have left. A successful flush deletes them. */
  private int unflushedKeys;

  /** The number of keys in writes with an unknown outcome, which may take effect at any time. */
  private int uncertainKeys;

  DatabaseSizeClient(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return idle;
  }

  void begin() {
    if (!idle) {
      return;
    }
    int choice = random.nextInt(30);
    if (choice == 0) {
      flush();
    } else if (choice < 8) {
      write();
    } else {
      checkSize();
    }
  }

  private void write() {
    StringBuilder command = new StringBuilder("MSET");
    for (int i = 0; i < KEYS_PER_WRITE; i++) {
      command.append(" k").append(nextKey++).append(" v");
    }
    send(
        command.toString(),
        reply -> {
          if (reply.equals("OK")) {
            certainKeys += KEYS_PER_WRITE;
          } else if (!reply.startsWith("-TRYAGAIN") && !reply.startsWith("-LOADING")) {
            uncertainKeys += KEYS_PER_WRITE;
          }
          checkSize();
        });
  }

  private void flush() {
    send(
        "FLUSHDB",
        reply -> {
          unflushedKeys = reply.equals("OK") ? 0 : unflushedKeys + certainKeys;
          certainKeys = 0;
          checkSize();
        });
  }

  private void checkSize() {
    send(
        "DBSIZE",
        reply -> {
          if (!reply.matches("\\d+")) {
            return;
          }
          long size = Long.parseLong(reply);
          int maxSize = certainKeys + unflushedKeys + uncertainKeys;
          if (size < certainKeys || size > maxSize) {
            throw new Violation(
                "DBSIZE is exact for a database's only client",
                "expected " + certainKeys + " to " + maxSize + ", got " + size);
          }
        });
  }

  /** Sends a command through a random balancer. The reply is empty if the connection broke. */
  private void send(String command, Consumer<String> onReply) {
    idle = false;
    // "Long-lived" keeps the connection open after sending.
    SimulatedRedisPort.Connection connection =
        ports.get(random.nextInt(ports.size())).connectLongLived(/* readsStale= */ false);
    connection.send(
        List.of(SELECT),
        selected -> {
          if (selected.isEmpty() || !RedisText.of(selected.getFirst()).equals("OK")) {
            idle = true;
            return;
          }
          connection.send(
              List.of(command),
              replies -> {
                String reply = replies.isEmpty() ? "" : RedisText.of(replies.getFirst());
                // Add the reply to the trace by which runs are compared. The 0 attributes it to no
                // node.
                world.trace().event(0, "dbsize", certainKeys, uncertainKeys, reply.hashCode());
                idle = true;
                onReply.accept(reply);
              });
        });
  }
}
