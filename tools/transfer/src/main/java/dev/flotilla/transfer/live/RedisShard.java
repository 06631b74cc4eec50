package dev.flotilla.transfer.live;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.resp.MasterLocator;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import dev.flotilla.transfer.resp.RefusalException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A Redis server and its slots in a Redis Cluster, which are null if it has all keys. */
public record RedisShard(RedisEndpoint server, @Nullable BitSet slots) {

  /**
   * Returns the given server, or all masters of its Redis Cluster, with the same credentials.
   *
   * @param advice the advice to show if the masters do not cover all slots
   * @throws TransferException if the server is a Sentinel, or the masters do not cover all slots
   */
  public static List<RedisShard> discover(
      RedisEndpoint endpoint, Map<String, String> info, String advice) {
    if ("sentinel".equals(info.get("redis_mode")) || "sentinel".equals(info.get("server_mode"))) {
      throw TransferException.failed(
          endpoint + " is a Sentinel.", sentinelAdvice(endpoint.address(), info));
    }
    if (!isClusterNode(endpoint, info)) {
      return List.of(new RedisShard(endpoint, null));
    }
    List<RedisShard> masters = new ArrayList<>();
    BitSet covered = new BitSet();
    List<RedisClusterNode> nodes =
        RedisClusterNode.parse(endpoint.address(), endpoint.clusterNodes());
    for (RedisClusterNode node : nodes) {
      BitSet slots = node.slots();
      if (slots.isEmpty()) {
        continue;
      }
      if (slots.intersects(covered)) {
        throw new RefusalException(endpoint + " lists two masters for one slot");
      }
      covered.or(slots);
      RedisAddress address = node.address();
      if (address == null) {
        throw new RefusalException(endpoint + " lists a master without an address");
      }
      RedisEndpoint master =
          address.equals(endpoint.address())
              ? endpoint
              : endpoint.withHost(address.host(), address.port());
      MasterLocator locator =
          new SlotOwnerLocator(
              node, nodes, other -> clusterNodes(endpoint.withHost(other.host(), other.port())));
      masters.add(new RedisShard(master.followMaster(locator), slots));
    }
    if (covered.cardinality() != RedisScope.SLOTS) {
      throw TransferException.failed(
          "%s belongs to a Redis Cluster whose masters have %,d of its 16,384 slots."
              .formatted(endpoint, covered.cardinality()),
          advice);
    }
    return masters;
  }

  public static boolean isClusterNode(RedisEndpoint server, Map<String, String> info) {
    return info.containsKey("cluster_enabled")
        ? "1".equals(info.get("cluster_enabled"))
        : server.tryCall("CLUSTER", "NODES") instanceof Reply.Bulk;
  }

  private static String clusterNodes(RedisEndpoint node) {
    try (RedisLink link = node.connect(MasterLocator.TIMEOUT)) {
      return RedisReplies.bytes(link.call("CLUSTER", "NODES")).toStringUtf8();
    }
  }

  private static String sentinelAdvice(RedisAddress sentinel, Map<String, String> info) {
    Matcher name = Pattern.compile("name=([\\w.-]+),").matcher(info.getOrDefault("master0", ""));
    return "Give it with its master's name, as in --redis %s/%s. Separate several Sentinels with commas."
        .formatted(
            sentinel.toString().replace("://", "+sentinel://"),
            name.lookingAt() ? name.group(1) : "mymaster");
  }
}
