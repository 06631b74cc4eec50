package dev.flotilla.balancer.view;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Finding;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuotaWatchTest implements GroupCalls {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("t/");

  private final Queue<Runnable> timers = new ArrayDeque<>();
  private final List<ByteString> commands = new ArrayList<>();
  private final QuotaWatch watch =
      new QuotaWatch(
          this,
          new RouterEnvironment(
              () -> 0,
              (_, task) -> {
                timers.add(task);
                return () -> {};
              },
              new SplittableRandom(1)));

  private ClusterState state =
      new InitialClusterState(
              new Layout(
                  "test",
                  Ring.table(List.of(new RingGroup(1, "g1", 1)), 1),
                  List.of(
                      new GroupView(
                          1, "g1", GroupKind.KV, List.of(new GroupView.Member(1, "n:1"))))),
              List.of(new RingGroup(1, "g1", 1)),
              Settings.getDefaultInstance(),
              List.of())
          .state();

  private long usedBytes;
  private long evictedKeys;

  @Override
  public CompletableFuture<ByteString> command(
      int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
    commands.add(command);
    return new CompletableFuture<>();
  }

  @Override
  public CompletableFuture<ByteString> query(
      int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
    QuotaResult.Builder result = QuotaResult.newBuilder();
    result
        .addUsesBuilder()
        .setBytes(usedBytes)
        .setEvictedKeys(evictedKeys)
        .getRuleBuilder()
        .setPrefix(PREFIX);
    return CompletableFuture.completedFuture(result.build().toByteString());
  }

  private void set(Quota... quotas) {
    QuotaList list = QuotaList.newBuilder().addAllQuotas(List.of(quotas)).build();
    state = new StateChange(state).put(StateKeys.QUOTAS, list).result();
    watch.updateMetadata(state.rawEntries());
  }

  private void setOne() {
    set(Quota.newBuilder().setPrefix(PREFIX).setBytes(100).build());
  }

  private List<String> findings() {
    return ClusterView.EMPTY.withQuotas(watch.statuses()).diagnosis().findings().stream()
        .map(Finding::text)
        .toList();
  }

  @Test
  void pollingRunsOnlyWhileAQuotaExists() {
    watch.updateMetadata(state.rawEntries());
    assertThat(timers).isEmpty();

    setOne();
    setOne();
    assertThat(timers).hasSize(1);

    set();
    timers.remove().run();
    assertThat(timers).isEmpty();
    assertThat(watch.statuses()).isEmpty();
  }

  @Test
  void theStatusWarnsBeforeAQuotaIsFull() {
    usedBytes = 79;
    setOne();
    assertThat(findings()).isEmpty();

    usedBytes = 80;
    timers.remove().run();

    assertThat(findings())
        .containsExactly(
            "the quota on 't/': at least 80 % of it are used; delete keys, or raise it");
  }

  @ParameterizedTest
  @CsvSource({"1, 256", "100, 1000"})
  void theCeilingIsTenTimesTheLimitButAtLeast256MiB(long limitMiB, long ceilingMiB) {
    usedBytes = (ceilingMiB << 20) - 1;
    set(Quota.newBuilder().setPrefix(PREFIX).setBytes(limitMiB << 20).build());
    assertThat(watch.usage().values()).singleElement().matches(usage -> !usage.isAtCeiling());

    usedBytes++;
    timers.remove().run();

    assertThat(watch.usage().values()).singleElement().matches(usage -> usage.isAtCeiling());
  }

  @Test
  void theTotalOfEvictedKeysOutlivesAQuota() {
    evictedKeys = 7;
    setOne();
    set();
    timers.remove().run();
    assertThat(watch.evictedKeysUnder("t")).isEqualTo(7);

    evictedKeys = 0;
    setOne();
    evictedKeys = 2;
    timers.remove().run();
    assertThat(watch.evictedKeysUnder("t")).isEqualTo(9);
    assertThat(watch.evictedKeysUnder("other")).isZero();
  }

  @Test
  void refusalsAreReportedOnce() {
    setOne();
    watch.countRefused(PREFIX, 2);
    watch.countRefused(PREFIX, 3);
    watch.countRefused(ByteString.copyFromUtf8("removed/"), 1);

    timers.remove().run();
    timers.remove().run();

    Command.Builder report = Command.newBuilder();
    report.getTickBuilder().addRefusedBuilder().setPrefix(PREFIX).setCount(5);
    assertThat(commands).containsExactly(report.build().toByteString());
  }
}
