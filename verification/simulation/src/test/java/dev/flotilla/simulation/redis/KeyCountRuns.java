package dev.flotilla.simulation.redis;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.redis.listing.KeyspaceStatistics;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * INFO counts keys without a lock, so a group may answer while it hands its slots over, or just
 * after. Random runs rarely meet that moment.
 */
public final class KeyCountRuns implements KvService {
  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 2);
  private final RouterProcess process = cluster.base.port.process;
  private final boolean isFrozen;
  private boolean hasAnswered;

  private KeyCountRuns(boolean isFrozen) {
    this.isFrozen = isFrozen;
  }

  /** Throws a {@link Violation} if a count lacks the keys that are on their way. */
  public static void checkEachRule() {
    new KeyCountRuns(/* isFrozen= */ true).count();
    new KeyCountRuns(/* isFrozen= */ false).count();
  }

  private void count() {
    KeyspaceStatistics statistics = new KeyspaceStatistics(this, process.environment());
    cluster.base.runUntil("the keys are counted", statistics.refresh()::isDone);
    long keys = statistics.databases().stream().mapToLong(DatabaseCount::getKeys).sum();
    if (keys != 2) {
      throw new Violation("a count has each slot once", keys + " of 2 keys were counted");
    }
  }

  /** The first count lacks its group's keys, and says why. */
  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    return process
        .router()
        .execute(request, options)
        .thenApply(answer -> {
          if (hasAnswered || !(answer instanceof KvAnswer.KeyCounts counted)) {
            return answer;
          }
          hasAnswered = true;
          return new KvAnswer.KeyCounts(
              counted.group(),
              counted.term(),
              counted.count().toBuilder().clearDatabases().build(),
              isFrozen ? counted.epoch() : counted.epoch() + 1,
              isFrozen);
        });
  }

  @Override
  public Layout layout() {
    return process.router().layout();
  }

  @Override
  public List<GroupView> groups() {
    return process.router().groups();
  }
}
