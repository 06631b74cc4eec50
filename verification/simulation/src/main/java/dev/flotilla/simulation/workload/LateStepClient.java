package dev.flotilla.simulation.workload;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.kv.v1.AbortAttempt;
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
import java.util.List;
import java.util.SplittableRandom;

/**
 * Sends late two-phase commit requests that real processes rarely produce: the Commit of a
 * read-only transaction that was aborted long ago, and an Abort of a transaction that has
 * committed. Each goes to the current owner of the transaction's primary slot ("anchor" on the
 * wire), which decides its outcome. From the responses, {@link TxnChecker} verifies that the slot
 * still has its open (not yet deleted) commit decisions and its fence, the highest aborted ballot
 * (a number that orders transaction attempts by age).
 */
final class LateStepClient extends SequentialClient {
  private static final int TIMEOUT_MILLIS = 200;

  private final TxnChecker checker;
  private final List<String> keys;

  LateStepClient(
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
    commitAborted(keys.get(random.nextInt(keys.size())));
    List<Attempt> decided = checker.openDecisions();
    if (!decided.isEmpty()) {
      Attempt attempt = decided.get(random.nextInt(decided.size()));
      send(
          attempt.getAnchorSlot(),
          Command.newBuilder().setAbort(AbortAttempt.newBuilder().setAttempt(attempt)));
    }
    scheduleNext();
  }

  private void commitAborted(String key) {
    int slot = Slots.of(Operations.bytes(key));
    long ballot = checker.highestAbortedBallot(slot);
    if (ballot > 0) {
      // KEEP_NOTHING marks a read-only transaction, and the Part holds its operations in the
      // primary slot's group. The group compares the ballot with the fence only if the Commit lists
      // a lock, so add a dummy one.
      Commit.Builder commit =
          Commit.newBuilder()
              .setAttempt(Attempt.newBuilder().setBallot(ballot).setAnchorSlot(slot))
              .setKeep(Keep.KEEP_NOTHING)
              .setPart(Part.newBuilder().addOps(TxnOps.get(key)))
              .addLocks(SlotLock.newBuilder().setNumber(1));
      send(slot, Command.newBuilder().setCommit(commit));
    }
  }

  private void send(int primarySlot, Command.Builder step) {
    Balancer balancer = world.balancers().getLast();
    // Look up the slot's owner in the balancer's copy of the slot table.
    int group = balancer.router().layout().slots().groupOf(primarySlot);
    Host leader = world.leader(group);
    if (leader != null) {
      balancer.send(
          leader.id(),
          Request.newBuilder()
              .setGroup(group)
              .setCommand(step.build().toByteString())
              .setTimeoutMillis(TIMEOUT_MILLIS),
          _ -> {});
    }
  }
}
