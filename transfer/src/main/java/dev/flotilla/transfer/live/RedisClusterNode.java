package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.RedisAddress;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node of a Redis Cluster, parsed from one line of CLUSTER NODES.
 *
 * @param address the node's address, or null if the line has none
 * @param isSuspected whether the node is flagged as failed or possibly failed
 */
record RedisClusterNode(
    String id, @Nullable RedisAddress address, boolean isSuspected, long epoch, BitSet slots) {
  private static final int WORDS_BEFORE_SLOTS = 8;

  /** Matches an address, with an optional cluster bus port and host name. */
  private static final Pattern ADDRESS =
      Pattern.compile("([\\w.:%-]+):(\\d{1,5})(?:@\\d+)?(?:,([\\w.-]*).*)?");

  /**
   * Parses a CLUSTER NODES reply.
   *
   * @param asked the address of the queried node, which is used in place of that node's announced
   *     address
   */
  static List<RedisClusterNode> parse(RedisAddress asked, String nodes) {
    return nodes
        .lines()
        .map(line -> List.of(line.split(" ", -1)))
        .filter(words -> words.size() >= WORDS_BEFORE_SLOTS)
        .map(words ->
            new RedisClusterNode(
                words.getFirst(),
                words.get(2).contains("myself") ? asked : peer(asked, words.get(1)),
                words.get(2).matches(".*\\bfail\\b.*"),
                words.get(6).matches("\\d{1,18}") ? Long.parseLong(words.get(6)) : 0,
                RedisScope.slots(words.stream().skip(WORDS_BEFORE_SLOTS))))
        .toList();
  }

  boolean hasSlots() {
    return !slots.isEmpty();
  }

  private static @Nullable RedisAddress peer(RedisAddress asked, String announced) {
    Matcher parts = ADDRESS.matcher(announced);
    int port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
    if (port < 1 || port > 65_535) {
      return null;
    }
    // With TLS, prefer the host name, because certificates are issued for names.
    boolean byName = asked.tls() && parts.group(3) != null && !parts.group(3).isEmpty();
    return asked.at(parts.group(byName ? 3 : 1), port);
  }
}
