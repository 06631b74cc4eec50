package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.KeyHistory.Change;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A transactional workload that moves a token (a string value) between two keys, so that the keys
 * are created and deleted while snapshots read them. Exactly one of the keys must exist at any
 * instant after the first move.
 */
final class TokenMoves {
  private final List<String> keys;
  private final Set<String> refusedTokens = new TreeSet<>();
  private boolean exists;
  private int likelyKeyIndex;
  private int moves;

  TokenMoves(World world) {
    keys = TxnOps.keys(world.topology(), "token", 2);
  }

  List<String> keys() {
    return keys;
  }

  void begin(TxnCaller caller, Runnable done) {
    if (exists && caller.random.nextInt(3) == 0) {
      checkSnapshot(caller, done);
      return;
    }
    int to = 1 - likelyKeyIndex;
    String token = "t" + ++moves;
    List<Command> ops =
        List.of(
            TxnOps.delete(keys.get(1 - to), Conditions.NONE),
            TxnOps.put(keys.get(to), token, Conditions.NONE, 0));
    // Sampling both operations shuffles them.
    caller.send(
        new KvRequest.Txn(TxnOps.sample(ops, 2, caller.random)),
        result -> {
          exists |= result.outcome() == TxnOutcome.COMMITTED;
          if (result.outcome() == TxnOutcome.REFUSED) {
            refusedTokens.add(token);
          }
          likelyKeyIndex = to;
          done.run();
        });
  }

  /**
   * Checks that no transaction reported as rejected has taken effect, as could happen if its commit
   * request arrived late. Token moves expose that error well, because they have no conditions that
   * would make the late request fail anyway.
   *
   * @param history the writes that the groups have actually applied
   */
  void checkRefused(KeyHistory history) {
    for (String key : keys) {
      for (Change change : history.byKey().getOrDefault(ByteString.copyFromUtf8(key), List.of())) {
        ByteString token = change.value();
        if (token != null && refusedTokens.contains(token.toStringUtf8())) {
          throw new Violation("a refused transaction has no effect", change.toString());
        }
      }
    }
  }

  private void checkSnapshot(TxnCaller caller, Runnable done) {
    TxnOps.snapshot(
        caller,
        keys,
        found -> {
          // The list has one response per key, or is empty if the read failed.
          if (!found.isEmpty()
              && found.stream().filter(KvAnswer.Found.class::isInstance).count() != 1) {
            throw new Violation("a snapshot shows one instant", "the token's keys are " + found);
          }
          done.run();
        });
  }
}
