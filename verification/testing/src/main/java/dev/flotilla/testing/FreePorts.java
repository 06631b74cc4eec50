package dev.flotilla.testing;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** Ports for a whole local cluster. */
public final class FreePorts {
  private static final int NODES = 9;
  private static final int GRPC_BELOW_BASE = 1_079;
  private static final int ETCD_BELOW_BASE = 5_701;
  private static final int REDIS_BELOW_BASE = 1_701;
  private static final int REMEMBERED_RANGES = 100;

  /**
   * The ranges that were given out last. A port may be free only because its server has not started
   * yet or is restarting, and a test that runs concurrently must not get it then.
   */
  private static final Deque<Set<Integer>> RECENT = new ArrayDeque<>();

  private FreePorts() {}

  /** A base port whose whole range is free right now; below the ephemeral ports. */
  public static synchronized int base() {
    for (int attempt = 0; attempt < 100; attempt++) {
      int base = ThreadLocalRandom.current().nextInt(12_000, 32_000);
      Set<Integer> range = range(base);
      if (RECENT.stream().allMatch(given -> Collections.disjoint(given, range))
          && range.stream().allMatch(FreePorts::isFree)) {
        RECENT.addLast(range);
        if (RECENT.size() > REMEMBERED_RANGES) {
          RECENT.removeFirst();
        }
        return base;
      }
    }
    throw new IllegalStateException("no free ports");
  }

  private static Set<Integer> range(int base) {
    Set<Integer> ports =
        new HashSet<>(Set.of(base, base - ETCD_BELOW_BASE, base - REDIS_BELOW_BASE));
    for (int i = 0; i < NODES; i++) {
      ports.add(base + 1 + i);
      ports.add(base - GRPC_BELOW_BASE + i);
    }
    return ports;
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress("127.0.0.1", port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
