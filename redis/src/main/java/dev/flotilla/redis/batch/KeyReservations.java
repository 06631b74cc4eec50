package dev.flotilla.redis.batch;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The key reservations of one batch ({@link Claim} on the wire). Leaders keep younger batches from
 * writing the keys that an older one has reserved, so that conflicts cannot starve it.
 */
final class KeyReservations {
  /** The batch's ID and start time, by which the leaders order competing batches. */
  final Claim owner;

  private final BatchContext context;

  /**
   * One of the batch's reads for each Raft group that holds reservations. Requests are routed by
   * key, so the release request repeats these reads to reach those groups.
   */
  private final Map<Integer, Command> sampleReadByGroup = new TreeMap<>();

  KeyReservations(BatchContext context) {
    this.context = context;
    long id = context.random.nextLong() | 1;
    this.owner = Claim.newBuilder().setStart(context.wallMillis()).setOwner(id).build();
  }

  /** Records the groups of these reads, and returns the token that reserves their keys. */
  Claim reserve(List<Command> reads) {
    reads.forEach(read -> sampleReadByGroup.putIfAbsent(groupOf(read), read));
    return owner;
  }

  /** Forgets the groups that took part in a commit, which has released their reservations. */
  void onCommitted(List<Command> ops) {
    for (int i = 0; i < ops.size() && !sampleReadByGroup.isEmpty(); i++) {
      sampleReadByGroup.remove(groupOf(ops.get(i)));
    }
  }

  /** Releases the remaining reservations, so that others need not wait for them to expire. */
  void release() {
    if (!sampleReadByGroup.isEmpty()) {
      KvRequest.Txn request =
          KvRequest.Txn.releaseReservations(List.copyOf(sampleReadByGroup.values()), owner);
      var _ = context.router.execute(request, ClusterTimeouts.callOptions(context.router));
      sampleReadByGroup.clear();
    }
  }

  private int groupOf(Command op) {
    return context.groupOf(CommandOperation.of(op).key(op));
  }
}
