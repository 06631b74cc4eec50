package dev.flotilla.balancer.api;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The state of a new cluster in memory. No driver acts on it. */
final class FakeMeta implements StateStore {
  volatile ClusterState state;
  volatile @Nullable MetaException readFailure;
  volatile @Nullable MetaException commitFailure;

  FakeMeta(Layout layout) {
    state =
        new InitialClusterState(
                layout,
                layout.groups().stream()
                    .filter(group -> group.kind() == GroupKind.KV)
                    .map(group -> new RingGroup(group.id(), group.name(), 1))
                    .toList(),
                Settings.getDefaultInstance(),
                layout.groups().stream()
                    .flatMap(group -> group.members().stream())
                    .map(member ->
                        NodeSpec.newBuilder()
                            .setId(member.node())
                            .setName("n" + member.node())
                            .setAddress(member.address())
                            .setIncarnation(member.node())
                            .build())
                    .toList())
            .state();
  }

  @Override
  public CompletableFuture<ClusterState> read() {
    return readFailure == null
        ? CompletableFuture.completedFuture(state)
        : CompletableFuture.failedFuture(readFailure);
  }

  @Override
  public CompletableFuture<OptionalLong> commit(StateChange change) {
    if (commitFailure != null) {
      return CompletableFuture.failedFuture(commitFailure);
    }
    state = change.result();
    return CompletableFuture.completedFuture(OptionalLong.of(state.revision()));
  }
}
