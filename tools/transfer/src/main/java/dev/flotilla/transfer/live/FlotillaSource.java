package dev.flotilla.transfer.live;

import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The Flotilla cluster as the source of a live export to Redis, which runs while clients keep
 * writing. Every balancer serves all keys at their current values, so the superclass's checks for a
 * stale replica or an incomplete SCAN are disabled. The counters in INFO ({@link SourceState}) are
 * ignored, because they also cover keys that are not exported.
 */
public final class FlotillaSource extends RedisSource {
  public static final SourceState PLACEHOLDER_INFO = new SourceState(Map.of("run_id", "any"), 0);

  public FlotillaSource(RedisEndpoint server, RedisScope scope) {
    super(server, scope);
  }

  @Override
  SourceState state() {
    return PLACEHOLDER_INFO;
  }

  @Override
  List<Integer> databases(SourceState state) {
    return scope.databasesBelow(CommandContext.DATABASES);
  }

  @Override
  Optional<String> checkState(SourceState now) {
    return Optional.empty();
  }

  @Override
  Optional<String> checkScan(int database, long seen, SourceState before) {
    return Optional.empty();
  }

  /**
   * Waits until the export's watch can see all acknowledged writes. A two-phase commit is
   * acknowledged before its participants apply the writes, and DBSIZE waits for them.
   */
  @Override
  void awaitAcknowledgedWrites() {
    databases(PLACEHOLDER_INFO).forEach(this::size);
  }
}
