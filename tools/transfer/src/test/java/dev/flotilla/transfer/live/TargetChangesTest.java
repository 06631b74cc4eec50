package dev.flotilla.transfer.live;

import static dev.flotilla.transfer.resp.ScriptedRedis.bulk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisTls;
import dev.flotilla.transfer.resp.ScriptedRedis;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Checks what a null invalidation from this cluster's port means for a verified copy. */
final class TargetChangesTest {
  private static final String STATISTICS =
      "flotilla_tracking_starts:%d\r\nflotilla_tracking_current:%d\r\n";

  private volatile String info = STATISTICS.formatted(1, 1);
  @AutoClose private ScriptedRedis port;
  @AutoClose private TargetChanges changes;

  private void subscribe() throws IOException {
    port =
        new ScriptedRedis(command ->
            switch (command) {
              case "CLIENT ID" -> ":1\r\n";
              case "INFO stats" -> bulk(info);
              case "SUBSCRIBE __redis__:invalidate" ->
                  "*0\r\n*3\r\n" + bulk("message") + bulk("__redis__:invalidate") + "$-1\r\n";
              default -> "+OK\r\n";
            });
    changes =
        new TargetChanges(
            new CopyTarget(new RedisEndpoint(port.address(), RedisTls.DEFAULT), 1, 1, true),
            new RedisScope(null, "", null));
    assertThat(changes.subscribe(1_000)).isTrue();
  }

  @Test
  void aRestartedWatchIsReportedAsLostChanges() throws Exception {
    subscribe();
    info = STATISTICS.formatted(2, 1);
    assertThat(changes.take(false).lossReason).isNotNull();
  }

  @Test
  void aLateWatchIsAwaitedAtTheCutover() throws Exception {
    subscribe();
    info = STATISTICS.formatted(1, 0);
    assertThat(changes.take(false).lossReason).isNull();
    assertThatThrownBy(() -> changes.take(true)).isInstanceOf(OutageException.class);
    info = STATISTICS.formatted(1, 1);
    assertThat(changes.take(true).lossReason).isNull();
  }

  @Test
  void aBalancerWithoutTrackingStatisticsIsAssumedToHaveLostChanges() throws Exception {
    info = "";
    subscribe();
    assertThat(changes.take(false).lossReason).isNotNull();
  }
}
