package dev.flotilla.simulation.redis;

import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.RangeStep;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Follows the attempts of one balancer's large jobs. An attempt's reads are confirmed by a later
 * Commit or lease renewal, either of which proves that it still held its locks.
 */
final class LockConfirmations {
  /** The attempts since none was running. They overlap if one is stalled, or lists keys. */
  private final Map<Long, Boolean> isConfirmed = new HashMap<>();

  /** The attempts among those that have a primary lock. The others lock only ranges. */
  private final Set<Long> begun = new HashSet<>();

  private int ended;

  void onCommand(Command command) {
    LargeStep step = command.getLargeStep();
    if (command.hasCommit()) {
      isConfirmed.replace(command.getCommit().getAttempt().getRandom(), true);
    } else if (step.getKind() == LargeStep.Kind.KIND_RENEW) {
      isConfirmed.replace(step.getAttempt().getRandom(), true);
    } else if (command.hasLargeStep() && step.getKind() == LargeStep.Kind.KIND_BEGIN) {
      onStart(step.getAttempt());
      begun.add(step.getAttempt().getRandom());
    } else if (command.getRangeStep().getKind() == RangeStep.Kind.KIND_RELEASE) {
      long attempt = command.getRangeStep().getAttempt().getRandom();
      isConfirmed.computeIfPresent(attempt, (_, was) -> was || !begun.contains(attempt));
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
      begun.clear();
      ended = 0;
    }
    return canBeConfirmed;
  }
}
