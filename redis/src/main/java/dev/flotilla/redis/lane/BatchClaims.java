package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.redis.runtime.Patience;
import dev.flotilla.slot.Slots;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The claims of one batch, which keep younger batches from writing the keys that it has read. */
final class BatchClaims {
  private final KvService router;
  private final Claim claim;

  /** A read in each group in which it has claims. */
  private final Map<Integer, Command> groups = new TreeMap<>();

  BatchClaims(KvService router, long startMillis, long random) {
    this.router = router;
    this.claim = Claim.newBuilder().setStart(startMillis).setOwner(random | 1).build();
  }

  /** Tells the groups how old the batch is. */
  Claim age() {
    return claim;
  }

  /** For a request that is to claim the keys of these reads. */
  Claim take(List<Command> reads) {
    for (Command read : reads) {
      groups.putIfAbsent(groupOf(read), read);
    }
    return claim;
  }

  /** A commit ends the claims in its groups. */
  void committed(List<Command> ops) {
    for (int i = 0; i < ops.size() && !groups.isEmpty(); i++) {
      groups.remove(groupOf(ops.get(i)));
    }
  }

  /** Spares the next batches the wait until the remaining claims run out. */
  void end() {
    if (!groups.isEmpty()) {
      KvRequest.Txn request = KvRequest.Txn.endClaims(List.copyOf(groups.values()), claim);
      var unused = router.execute(request, Patience.call(router));
      groups.clear();
    }
  }

  private int groupOf(Command op) {
    return router.slots().groupOf(Slots.of(CommandOperation.of(op).key(op)));
  }
}
