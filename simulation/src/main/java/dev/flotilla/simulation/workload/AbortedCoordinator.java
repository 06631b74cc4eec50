package dev.flotilla.simulation.workload;

import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.simulation.check.TxnChecker;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.World;
import dev.flotilla.slot.Slots;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Sends the Commit of a snapshot whose attempt was aborted long ago, when its anchor may be in
 * another group. Real coordinators seldom stall that long. {@link TxnChecker} demands a refusal.
 */
final class AbortedCoordinator extends SequentialClient {
  private static final int TIMEOUT_MILLIS = 200;

  private final TxnChecker checker;
  private final List<String> keys;

  AbortedCoordinator(
      World world,
      WorkloadPlan plan,
      TxnChecker checker,
      List<String> keys,
      SplittableRandom random) {
    super(world, plan, random);
    this.checker = checker;
    this.keys = keys;
  }

  @Override
  void begin() {
    String key = keys.get(random.nextInt(keys.size()));
    int slot = Slots.of(Operations.bytes(key));
    Balancer balancer = world.balancers().getLast();
    int group = balancer.router().layout().slots().groupOf(slot);
    Host leader = world.leader(group);
    long ballot = checker.highestAborted(slot);
    if (ballot > 0 && leader != null) {
      Commit.Builder commit =
          Commit.newBuilder()
              .setAttempt(Attempt.newBuilder().setBallot(ballot).setAnchorSlot(slot))
              .setKeep(Keep.KEEP_NOTHING)
              .setPart(Part.newBuilder().addOps(TxnOps.get(key)))
              .addLocks(SlotLock.newBuilder().setNumber(1));
      balancer.send(
          leader.id(),
          Request.newBuilder()
              .setGroup(group)
              .setCommand(Command.newBuilder().setCommit(commit).build().toByteString())
              .setTimeoutMillis(TIMEOUT_MILLIS),
          _ -> {});
    }
    think();
  }
}
