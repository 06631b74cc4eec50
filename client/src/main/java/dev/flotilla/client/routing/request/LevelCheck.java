package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;

/**
 * Checks that the cluster has reached the feature level that a request needs. A replica of an older
 * release would skip the operation, or a field of it, and diverge.
 */
public final class LevelCheck {
  public static final String UNKNOWN_LEVEL_MESSAGE =
      "the cluster's level is not known yet: the group meta is starting, or does not answer";

  private LevelCheck() {}

  public static boolean allows(Layout layout, KvRequest request) {
    return layout.level() >= Levels.NEWEST || layout.level() >= requiredLevel(request);
  }

  private static int requiredLevel(KvRequest request) {
    return switch (request) {
      case KvRequest.Write write -> write.operation().level(write.message());
      case KvRequest.Read read -> read.operation().level(read.message());
      case KvRequest.Txn txn ->
          txn.ops().stream()
              .filter(op -> CommandOperation.of(op).isAllowedInTransaction())
              .mapToInt(op -> CommandOperation.of(op).level(op))
              .reduce(Levels.MINIMUM, Math::max);
      case KvRequest.Pinning unused -> Levels.V0_8;
      case KvRequest.PinnedRead unused -> Levels.V0_8;
      case KvRequest.RevisionRaise unused -> Levels.V0_8;
      default -> Levels.MINIMUM;
    };
  }

  /** Returns the message that explains why a request is not allowed, and what to do. */
  public static String rejectionMessage(Layout layout, KvRequest request) {
    if (layout.level() < Levels.MINIMUM) {
      return Levels.belowMinimum(layout.level());
    }
    return rejectionMessage(layout, "this " + request.op().text(), requiredLevel(request));
  }

  public static String rejectionMessage(Layout layout, String subject, int needed) {
    return ("%s needs level %d, and the cluster is at level %d; once all processes run release %s,"
            + " run `flotilla upgrade finalize`")
        .formatted(subject, needed, layout.level(), Levels.release(needed));
  }
}
