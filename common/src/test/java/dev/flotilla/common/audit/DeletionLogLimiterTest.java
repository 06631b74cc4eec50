package dev.flotilla.common.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DeletionLogLimiterTest {
  private long nanos;
  private final List<String> log = new ArrayList<>();
  private final DeletionLogLimiter limiter =
      new DeletionLogLimiter(() -> nanos, deletion -> log.add(MassDeletions.describe(deletion)));

  private void delete(String caller, String prefix) {
    limiter.add(
        MassDeletions.ofPrefix(KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix)))
            .setCaller(caller)
            .setAtMillis(7)
            .build());
  }

  private void deleteSessions() {
    for (int i = 100; i < 1000; i++) {
      delete("app", "session/" + i);
    }
  }

  private void endMinute() {
    nanos += DeletionLogLimiter.WINDOW_NANOS;
    limiter.flushIfDue();
  }

  @Test
  void routineDeletionsAreSummarizedAndAllCounted() {
    deleteSessions();
    assertThat(log).hasSize(DeletionLogLimiter.BURST + 1);
    endMinute();
    assertThat(log.getLast())
        .isEqualTo(
            "app began a delete by prefix (keys that begin with 'session/120'),"
                + " and 878 more until 1970-01-01T00:00:00.007Z");

    log.clear();
    deleteSessions();
    endMinute();
    assertThat(log).hasSize(5);
  }

  @Test
  void aQuietMinuteRestoresTheBurst() {
    deleteSessions();
    endMinute();
    endMinute();
    log.clear();
    deleteSessions();
    assertThat(log).hasSize(DeletionLogLimiter.BURST + 1);
  }

  @Test
  void routineDeletionsHideNoUnusualOne() {
    deleteSessions();
    log.clear();
    delete("app", "session/");
    delete("app", "customers/europe/");
    delete("app", "");
    delete("ann", "session/500");
    assertThat(log).hasSize(4);
  }

  @Test
  void manyCallersNeitherFloodTheLogNorHideAFlush() {
    for (int i = 0; i < 1000; i++) {
      delete("app" + i, "tmp/");
    }
    assertThat(log).hasSize(DeletionLogLimiter.MAX_BUCKETS + DeletionLogLimiter.BURST);
    delete("ann", "");
    assertThat(log.getLast()).isEqualTo("ann began a delete of all sharded keys");
    endMinute();
    assertThat(log.getLast()).startsWith("several callers began");
  }

  @Test
  void aPrefixIsEscapedAndTruncated() {
    delete("ann", "a\n" + "b".repeat(4000));
    assertThat(log.getFirst()).contains("'a\\nbb").endsWith("b...')").hasSizeLessThan(200);
  }
}
