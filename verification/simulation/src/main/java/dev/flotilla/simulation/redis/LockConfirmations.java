package dev.flotilla.simulation.redis;

import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.LargeStep;
import java.util.HashMap;
import java.util.Map;

/**
 * Follows the attempts of one balancer's large jobs. An attempt's reads are confirmed by a later
 * Commit or lease renewal, either of which proves that it still held its locks.
 */
final class LockConfirmations {
  /** The attempts since none was running. They overlap if one is stalled, or lists keys. */
  private final Map<Long, Boolean> isConfirmed = new HashMap<>();

  private int ended;

  void onCommand(Command command) {
    LargeStep step = command.getLargeStep();
    if (command.hasCommit()) {
      isConfirmed.replace(command.getCommit().getAttempt().getRandom(), true);
    } else if (step.getKind() == LargeStep.Kind.KIND_RENEW) {
      isConfirmed.replace(step.getAttempt().getRandom(), true);
    } else if (command.hasLargeStep() && step.getKind() == LargeStep.Kind.KIND_BEGIN) {
      onStart(step.getAttempt());
    }
  }

  void onStart(Attempt attempt) {
    isConfirmed.putIfAbsent(attempt.getRandom(), true);
  }

  void onRead(Attempt owner) {
    isConfirmed.replace(owner.getRandom(), false);
  }

  /** Records that one of the attempts has ended, and returns whether it can be a confirmed one. */
  boolean end() {
    boolean canBeConfirmed = isConfirmed.isEmpty() || isConfirmed.containsValue(true);
    if (++ended >= isConfirmed.size()) {
      isConfirmed.clear();
      ended = 0;
    }
    return canBeConfirmed;
  }
}
