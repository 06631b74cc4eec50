package dev.flotilla.launcher.admin;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.quota.QuotaSurvey;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.server.layout.FileLayout;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Views of a cluster with what {@code meta} records: the wanted state and the running moves. While
 * that group does not answer, a view has only what the nodes say.
 */
final class RecordedViews implements AutoCloseable {
  private final ClusterConnection cluster;
  private final Duration timeout;
  private @Nullable MetaConnection meta;

  RecordedViews(ClusterConnection cluster, Duration timeout) {
    this.cluster = cluster;
    this.timeout = timeout;
  }

  ClusterView fetch() {
    ClusterView view = cluster.fetchView();
    if (view.groups().stream()
        .noneMatch(group -> GroupView.isMeta(group.name(), group.kind()) && group.takesWrites())) {
      return view;
    }
    if (meta == null) {
      meta = new MetaConnection(FileLayout.of(cluster.config()), cluster.network());
    }
    QuotaSurvey survey = new QuotaSurvey(new RouterGroupCalls(meta.router()), System::nanoTime);
    return StateStore.in(meta.store())
        .read()
        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .thenCompose(state -> survey.fetch(state).thenApply(view.with(state)::withQuotas))
        .exceptionally(_ -> view)
        .join();
  }

  @Override
  public void close() {
    if (meta != null) {
      meta.close();
    }
  }
}
