package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.history.Transaction.Ending;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;

/**
 * Moves a token between two keys, so that they come and go while snapshots read them. Exactly one
 * of them exists at any instant after the first move.
 */
final class TokenMoves {
  private final List<String> places;
  private boolean exists;
  private int likelyPlace;
  private int moves;

  TokenMoves(World world) {
    places = TxnOps.keys(world.topology(), "token", 2);
  }

  void begin(TxnCaller caller, Runnable done) {
    if (exists && caller.random.nextInt(3) == 0) {
      look(caller, done);
      return;
    }
    int to = 1 - likelyPlace;
    List<Command> ops =
        List.of(
            TxnOps.delete(places.get(1 - to), Conditions.NONE),
            TxnOps.put(places.get(to), "t" + ++moves, Conditions.NONE, 0));
    caller.send(
        new KvRequest.Txn(TxnOps.some(ops, 2, caller.random)),
        result -> {
          exists |= result.ending() == Ending.COMMITTED;
          likelyPlace = to;
          done.run();
        });
  }

  private void look(TxnCaller caller, Runnable done) {
    TxnOps.snapshot(
        caller,
        places,
        found -> {
          if (!found.isEmpty()
              && found.stream().filter(KvAnswer.Found.class::isInstance).count() != 1) {
            throw new Violation("a snapshot shows one instant", "the token's keys are " + found);
          }
          done.run();
        });
  }
}
