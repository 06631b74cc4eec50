package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.RedisAddress;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node of a Redis Cluster, parsed from one line of CLUSTER NODES. Its address is null if the line
 * has none. It is suspected if it is flagged as failed or possibly failed.
 */
record RedisClusterNode(
    String id, @Nullable RedisAddress address, boolean isSuspected, long epoch, BitSet slots) {
  private static final int FIELDS_BEFORE_SLOTS = 8;

  /** Matches an address, with an optional cluster bus port and host name. */
  private static final Pattern ADDRESS =
      Pattern.compile("([\\w.:%-]+):(\\d{1,5})(?:@\\d+)?(?:,([\\w.-]*).*)?");

  /** Parses a CLUSTER NODES reply. The {@code queried} address replaces the announced one. */
  static List<RedisClusterNode> parse(RedisAddress queried, String nodes) {
    return nodes
        .lines()
        .map(line -> List.of(line.split(" ", -1)))
        .filter(fields -> fields.size() >= FIELDS_BEFORE_SLOTS)
        .map(fields ->
            new RedisClusterNode(
                fields.getFirst(),
                fields.get(2).contains("myself") ? queried : peerAddress(queried, fields.get(1)),
                fields.get(2).matches(".*\\bfail\\b.*"),
                fields.get(6).matches("\\d{1,18}") ? Long.parseLong(fields.get(6)) : 0,
                RedisScope.slots(fields.stream().skip(FIELDS_BEFORE_SLOTS))))
        .toList();
  }

  boolean hasSlots() {
    return !slots.isEmpty();
  }

  private static @Nullable RedisAddress peerAddress(RedisAddress queried, String announced) {
    Matcher parts = ADDRESS.matcher(announced);
    int port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
    if (port < 1 || port > 65_535) {
      return null;
    }
    // With TLS, prefer the host name, because certificates are issued for names.
    boolean byName = queried.tls() && parts.group(3) != null && !parts.group(3).isEmpty();
    return queried.withHost(parts.group(byName ? 3 : 1), port);
  }
}
