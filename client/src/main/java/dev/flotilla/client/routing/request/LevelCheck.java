package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.proto.operation.QueryOperation;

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
              .reduce(CommandOperation.COMMIT.level(), Math::max);
      // Release 0.6 added scans of given slots, as opposed to scans in key order.
      case KvRequest.Scan scan -> scan.slots() == null ? Levels.V0_1 : Levels.V0_6;
      case KvRequest.WriteProbe unused -> Levels.V0_1;
      case KvRequest.Count unused -> QueryOperation.COUNT.level();
      case KvRequest.ExpiredFieldKeys unused -> QueryOperation.DUE_KEYS.level();
      case KvRequest.Sizes unused -> QueryOperation.SIZES.level();
    };
  }

  /** Returns the message that explains why a request is not allowed, and what to do. */
  public static String rejectionMessage(Layout layout, KvRequest request) {
    int needed = requiredLevel(request);
    return ("%s needs level %d, and the cluster is at level %d; once all processes run release %s,"
            + " run `flotilla upgrade finalize`")
        .formatted(
            request instanceof KvRequest.Txn
                ? "a transaction"
                : request instanceof KvRequest.Sizes
                    ? "counting sizes"
                    : "an option of this " + request.op().text(),
            needed,
            layout.level(),
            Levels.release(needed));
  }
}
