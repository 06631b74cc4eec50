package dev.flotilla.transfer.live;

import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * This cluster as the source of a copy. Whichever balancer answers has all keys as they are now,
 * and its INFO counts other keys too. So there is nothing to doubt, and nothing to count.
 */
public final class OwnSource extends RedisSource {
  public static final SourceState STATE = new SourceState(Map.of("run_id", "any"), 0);

  public OwnSource(RedisEndpoint server, RedisScope scope) {
    super(server, scope);
  }

  @Override
  SourceState state() {
    return STATE;
  }

  @Override
  List<Integer> databases(SourceState state) {
    return scope.databasesBelow(CommandContext.DATABASES);
  }

  @Override
  Optional<String> doubt(SourceState now) {
    return Optional.empty();
  }

  @Override
  Optional<String> doubtOfScan(int database, long seen, SourceState before) {
    return Optional.empty();
  }

  /** A transaction is acknowledged before its locks are resolved, and DBSIZE waits for those. */
  @Override
  void awaitAcknowledgedWrites() {
    databases(STATE).forEach(this::size);
  }
}
