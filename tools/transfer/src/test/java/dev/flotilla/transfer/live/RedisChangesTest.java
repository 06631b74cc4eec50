package dev.flotilla.transfer.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisTls;
import dev.flotilla.transfer.resp.ScriptedRedis;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RedisChangesTest {
  private final AtomicInteger infoCalls = new AtomicInteger();
  private final AtomicInteger configSets = new AtomicInteger();
  private final AtomicInteger writes = new AtomicInteger();
  private volatile boolean showsSetting = true;
  private volatile Runnable beforeSettingIsRead = () -> {};

  @AutoClose private final ScriptedRedis redis = new ScriptedRedis(this::answer);

  @AutoClose
  private final RedisEndpoint source = new RedisEndpoint(redis.address(), RedisTls.DEFAULT);

  @AutoClose
  private final RedisChanges changes =
      new RedisChanges(source, new RedisScope(null, "", null), /* assumeNotifications= */ true);

  RedisChangesTest() throws IOException {}

  private String answer(String command) {
    return switch (command) {
      case "INFO" -> ScriptedRedis.bulk("rdb_changes_since_last_save:" + writes);
      case "INFO commandstats" ->
          ScriptedRedis.bulk(
              "cmdstat_info:calls=%d\r\ncmdstat_config|set:calls=%d"
                  .formatted(infoCalls.incrementAndGet(), configSets.get()));
      case "CONFIG GET notify-keyspace-events" -> {
        beforeSettingIsRead.run();
        yield showsSetting ? ScriptedRedis.array("notify-keyspace-events", "AE") : "-NOPERM\r\n";
      }
      default -> "+OK\r\n";
    };
  }

  @ParameterizedTest
  @CsvSource({"true,  1, 9, false", "true,  5, 0, false", "true,  2, 1, true", "false, 1, 0, true"})
  void configSetLosesChangesOnlyIfItCanHaveHiddenAWrite(
      boolean isSettingShown, int calls, int written, boolean isLost) throws InterruptedException {
    showsSetting = isSettingShown;
    changes.subscribe(1_000);
    configSets.addAndGet(calls);
    writes.addAndGet(written);

    assertThat(changes.take(/* upToNow= */ true).lossReason != null).isEqualTo(isLost);
  }

  @Test
  void aWriteBetweenTwoConfigSetsDuringTheCheckIsReportedAsLost() throws InterruptedException {
    changes.subscribe(1_000);
    configSets.incrementAndGet();
    beforeSettingIsRead =
        () -> {
          writes.incrementAndGet();
          configSets.incrementAndGet();
        };

    assertThat(changes.take(/* upToNow= */ true).lossReason).contains("CONFIG SET");
  }
}
