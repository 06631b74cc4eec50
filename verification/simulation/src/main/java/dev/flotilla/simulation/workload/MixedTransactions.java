package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Generates simulated transactions with random operations on keys with a short TTL, and with reads
 * of keys that other clients write without transactions. These transactions are not recorded in a
 * client history. The simulator checks them only as the groups apply them.
 */
final class MixedTransactions {
  static final List<String> KEYS =
      IntStream.range(0, 4).mapToObj(i -> Operations.EXPIRING_PREFIX + i).toList();

  private static final int MAX_OPS = 5;
  private static final int MAX_TTL_MILLIS = 100;

  /** The workload's settings, which include the number of keys that the other clients write. */
  private final WorkloadPlan plan;

  MixedTransactions(WorkloadPlan plan) {
    this.plan = plan;
  }

  void begin(TxnCaller caller, Runnable done) {
    SplittableRandom random = caller.random;
    List<Command> ops = new ArrayList<>();
    for (int left = 2 + random.nextInt(MAX_OPS - 1); left > 0; left--) {
      ops.add(operation(random));
    }
    caller.send(new KvRequest.Txn(ops), _ -> done.run());
  }

  private static String randomExpiringKey(SplittableRandom random) {
    return KEYS.get(random.nextInt(KEYS.size()));
  }

  /**
   * Returns a random operation. A check only tests a condition, and a touch only changes the TTL.
   */
  private Command operation(SplittableRandom random) {
    String key = randomExpiringKey(random);
    int ttlMillis = 1 + random.nextInt(MAX_TTL_MILLIS);
    Command put = TxnOps.put(key, "v", Conditions.NONE, ttlMillis);
    return switch (random.nextInt(10)) {
      case 0 -> TxnOps.get(Operations.key(random.nextInt(plan.keys())));
      case 1 -> TxnOps.check(key, Conditions.PRESENT);
      case 2 -> TxnOps.delete(key, Conditions.NONE);
      case 3 ->
          Writes.touch(Operations.bytes(key), Conditions.NONE, ttlMillis, /* returnValue= */ true)
              .message();
      case 4 -> put.toBuilder().setPut(put.getPut().toBuilder().setKeepTtl(true)).build();
      case 5, 6 -> TxnOps.get(key);
      default -> put;
    };
  }
}
