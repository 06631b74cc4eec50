package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A batch's reservations ({@link Claim} on the wire). Leaders keep younger batches from writing the
 * keys that an older batch has read and reserved.
 */
final class KeyReservations {
  /** Identifies the batch, and tells the groups its age. */
  final Claim owner;

  private final LaneContext context;

  /** One read for each group that has reservations, with which their release is routed. */
  private final Map<Integer, Command> groups = new TreeMap<>();

  KeyReservations(LaneContext context) {
    this.context = context;
    long id = context.random.nextLong() | 1;
    this.owner = Claim.newBuilder().setStart(context.wallMillis()).setOwner(id).build();
  }

  /** Returns what a request must carry to reserve the keys of these reads. */
  Claim reserve(List<Command> reads) {
    reads.forEach(read -> groups.putIfAbsent(groupOf(read), read));
    return owner;
  }

  /** A commit releases the reservations in its groups. */
  void committed(List<Command> ops) {
    for (int i = 0; i < ops.size() && !groups.isEmpty(); i++) {
      groups.remove(groupOf(ops.get(i)));
    }
  }

  /** Releases the rest, so that other batches need not wait for them to expire. */
  void release() {
    if (!groups.isEmpty()) {
      KvRequest.Txn request = KvRequest.Txn.endClaims(List.copyOf(groups.values()), owner);
      var _ = context.router.execute(request, ClusterTimeouts.call(context.router));
      groups.clear();
    }
  }

  private int groupOf(Command op) {
    return context.groupOf(CommandOperation.of(op).key(op));
  }
}
