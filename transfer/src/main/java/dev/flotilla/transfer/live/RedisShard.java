package dev.flotilla.transfer.live;

import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RefusalException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A server with its share of a Redis's keys.
 *
 * @param slots those of one master of a Redis Cluster; null = it has all keys
 */
public record RedisShard(RedisEndpoint server, @Nullable BitSet slots) {
  /** The words of a line of CLUSTER NODES before its slots. */
  private static final int NODE_WORDS = 8;

  /** An address, the port of the cluster's bus, and perhaps a name. */
  private static final Pattern ADDRESS =
      Pattern.compile("([\\w.:%-]+):(\\d{1,5})(?:@\\d+)?(?:,([\\w.-]*).*)?");

  /**
   * The server itself, or all masters of its Redis Cluster. They are reached with its login.
   *
   * @param advice if the masters do not have all slots
   * @throws TransferException if it is a Sentinel, or the masters do not have all slots
   */
  public static List<RedisShard> all(RedisEndpoint named, Map<String, String> info, String advice) {
    if ("sentinel".equals(info.get("redis_mode")) || "sentinel".equals(info.get("server_mode"))) {
      throw TransferException.failed(named + " is a Sentinel.", "Name the master that it watches.");
    }
    if (!isOfCluster(info)) {
      return List.of(new RedisShard(named, null));
    }
    List<RedisShard> masters = new ArrayList<>();
    BitSet covered = new BitSet();
    for (String line : named.clusterNodes().lines().toList()) {
      List<String> words = List.of(line.split(" ", -1));
      BitSet slots = RedisScope.slots(words.stream().skip(NODE_WORDS));
      if (slots.isEmpty()) {
        continue;
      }
      if (slots.intersects(covered)) {
        throw new RefusalException(named + " lists two masters for one slot");
      }
      covered.or(slots);
      boolean isNamed = words.get(2).contains("myself");
      masters.add(new RedisShard(isNamed ? named : peer(named, words.get(1)), slots));
    }
    if (covered.cardinality() != RedisScope.SLOTS) {
      throw TransferException.failed(
          "%s belongs to a Redis Cluster whose masters have %,d of its 16,384 slots."
              .formatted(named, covered.cardinality()),
          advice);
    }
    return masters;
  }

  public static boolean isOfCluster(Map<String, String> info) {
    return "1".equals(info.get("cluster_enabled"));
  }

  private static RedisEndpoint peer(RedisEndpoint named, String announced) {
    Matcher parts = ADDRESS.matcher(announced);
    int port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
    if (port < 1 || port > 65_535) {
      throw new RefusalException(named + " lists a master without an address");
    }
    // A certificate is for a name.
    boolean byName = named.address().tls() && parts.group(3) != null && !parts.group(3).isEmpty();
    return named.at(parts.group(byName ? 3 : 1), port);
  }
}
