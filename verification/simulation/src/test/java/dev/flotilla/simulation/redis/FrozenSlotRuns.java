package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.MILLI;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;

/** A transaction meets a slot that is being handed over, which random runs rarely do. */
public final class FrozenSlotRuns {
  private FrozenSlotRuns() {}

  /** Throws a {@link Violation} if the transaction writes the slot, which its copy would miss. */
  public static void transactionMeetsFreeze() {
    PausableCluster cluster = new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 2);
    List<String> keys = List.of(cluster.keyIn(2), cluster.keyIn(1), cluster.keyIn(1));
    int slot = Slots.of(ByteString.copyFromUtf8("redis/0/" + keys.getLast()));
    MoveCommand freeze =
        MoveCommand.newBuilder().setMoveId(1).setFreeze(Freeze.newBuilder().addSlots(slot)).build();
    World world = cluster.base.world;
    var frozen =
        new RouterGroupCalls(world.host(1).openRouter(world.topology().layout()).router())
            .command(1, freeze.toByteString(), 1_000 * MILLI);
    cluster.base.runUntil("the slot is frozen", frozen::isDone);

    boolean[] isAnswered = {false};
    cluster.send(PausableCluster.multi(keys), _ -> isAnswered[0] = true);
    cluster.pass(100);
    if (isAnswered[0]) {
      throw new Violation("a frozen slot takes no writes", "a MULTI was answered");
    }
  }
}
