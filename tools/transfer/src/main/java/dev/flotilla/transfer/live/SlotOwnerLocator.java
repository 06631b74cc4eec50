package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.MasterLocator;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisServerException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the master of one shard of a Redis Cluster. The owner with the highest configuration epoch
 * wins, and a node that reaches only a minority of the masters is ignored.
 */
final class SlotOwnerLocator implements MasterLocator {
  /** Querying one node is not enough, because a master may not know yet that it was replaced. */
  private static final int WANTED_RESPONSES = 2;

  private final Function<RedisAddress, String> clusterNodes;
  private final List<RedisAddress> nodes;
  private RedisClusterNode master;

  /** Creates a locator. {@code clusterNodes} returns a node's reply to CLUSTER NODES. */
  SlotOwnerLocator(
      RedisClusterNode master,
      List<RedisClusterNode> all,
      Function<RedisAddress, String> clusterNodes) {
    this.master = master;
    this.clusterNodes = clusterNodes;
    this.nodes =
        new ArrayList<>(all.stream().flatMap(node -> Stream.ofNullable(node.address())).toList());
  }

  @Override
  public RedisAddress locate() {
    Set<RedisAddress> order =
        new LinkedHashSet<>(List.of(Objects.requireNonNull(master.address())));
    order.addAll(nodes);
    int responses = 0;
    RedisServerException failure = null;
    for (Iterator<RedisAddress> candidates = order.iterator();
        candidates.hasNext() && responses < WANTED_RESPONSES; ) {
      RedisAddress node = candidates.next();
      try {
        query(node);
        responses++;
      } catch (RedisServerException e) {
        failure = e;
        nodes.remove(node);
        nodes.addLast(node);
      }
    }
    if (responses == 0) {
      throw new OutageException(
          "no node of the Redis Cluster confirms its master: "
              + Objects.requireNonNull(failure).getMessage(),
          failure);
    }
    return Objects.requireNonNull(master.address());
  }

  private void query(RedisAddress node) {
    List<RedisClusterNode> owners =
        RedisClusterNode.parse(node, clusterNodes.apply(node)).stream()
            .filter(RedisClusterNode::hasSlots)
            .toList();
    if (2 * owners.stream().filter(RedisClusterNode::isSuspected).count() > owners.size()) {
      throw new OutageException(node + " reaches only a minority of the masters", null);
    }
    for (RedisClusterNode owner : owners) {
      // Only failovers are followed, so a master with other slots, after resharding, is ignored.
      if (owner.slots().equals(master.slots())
          && owner.epoch() > master.epoch()
          && !owner.id().equals(master.id())
          && owner.address() != null) {
        master = owner;
      }
    }
  }
}
