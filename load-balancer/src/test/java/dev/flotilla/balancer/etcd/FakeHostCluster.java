package dev.flotilla.balancer.etcd;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A cluster without other groups, in the state that a test sets. */
public final class FakeHostCluster implements HostCluster {
  public volatile int level = Levels.NEWEST;
  public volatile boolean diskFull;
  public final FakeCheckpoints checkpoints = new FakeCheckpoints();
  public volatile List<String> clientUrls = List.of();

  @Override
  public int featureLevel() {
    return level;
  }

  @Override
  public boolean isDiskFull() {
    return diskFull;
  }

  @Override
  public Collection<String> clientUrls() {
    return clientUrls;
  }

  @Override
  public String groupName() {
    return "etcd";
  }

  @Override
  public SourceCheckpoint checkpoint() throws SourceException {
    return checkpoints.open();
  }

  @Override
  public List<Integer> shardedGroups() {
    return List.of();
  }

  @Override
  public CompletableFuture<RawAnswer> execute(RawRequest request, CallOptions options) {
    throw new AssertionError("there is no sharded group");
  }
}
