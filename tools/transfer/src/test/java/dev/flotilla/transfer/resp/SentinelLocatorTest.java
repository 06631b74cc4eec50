package dev.flotilla.transfer.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SentinelLocatorTest {
  private static ScriptedRedis sentinel(String ip, int epoch, String flags, String quorum)
      throws IOException {
    return new ScriptedRedis(command ->
        command.contains("CKQUORUM")
            ? quorum + "\r\n"
            : ScriptedRedis.array(
                "ip", ip, "port", "1", "config-epoch", "" + epoch, "flags", flags));
  }

  private static String locate(ScriptedRedis... sentinels) {
    return new SentinelLocator(
            Stream.of(sentinels).map(ScriptedRedis::address).toList(),
            "shop",
            sentinels[0].address(),
            RedisTls.DEFAULT)
        .locate()
        .host();
  }

  @Test
  void theHighestEpochWins() throws IOException {
    try (ScriptedRedis stale = sentinel("old", 1, "master", "+OK");
        ScriptedRedis current = sentinel("new", 2, "master", "+OK")) {
      assertThat(locate(stale, current, stale)).isEqualTo("new");
    }
  }

  @Test
  void noMasterIsConfirmedWithoutAQuorumOrDuringAFailover() throws IOException {
    try (ScriptedRedis cutOff = sentinel("old", 1, "master", "-NOQUORUM 1 usable");
        ScriptedRedis unaware = sentinel("old", 1, "master", "+OK");
        ScriptedRedis leader = sentinel("old", 1, "master,failover_in_progress", "+OK")) {
      assertThatThrownBy(() -> locate(cutOff))
          .isInstanceOf(OutageException.class)
          .hasMessageContaining("no quorum");
      assertThatThrownBy(() -> locate(unaware, leader))
          .isInstanceOf(OutageException.class)
          .hasMessageContaining("in progress");
    }
  }

  /** Returns a Sentinel that refuses CKQUORUM, and gives this reply for its peers. */
  private static ScriptedRedis restricted(int quorum, String peers) throws IOException {
    return new ScriptedRedis(command -> {
      if (command.contains("CKQUORUM")) {
        return "-NOPERM no permission\r\n";
      }
      return command.contains("SENTINELS")
          ? peers
          : ScriptedRedis.array("ip", "host", "port", "1", "quorum", "" + quorum);
    });
  }

  @Test
  void aQuorumIsCountedIfItCannotBeAskedForAndNeverAssumed() throws IOException {
    String up = ScriptedRedis.array("flags", "sentinel");
    String down = ScriptedRedis.array("flags", "s_down,sentinel");
    try (ScriptedRedis healthy = restricted(2, "*2\r\n" + up + down);
        ScriptedRedis alone = restricted(2, "*0\r\n");
        ScriptedRedis minority = restricted(1, "*2\r\n" + down + down);
        ScriptedRedis silent = restricted(1, "-NOPERM no permission\r\n")) {
      assertThat(locate(healthy)).isEqualTo("host");
      assertThatThrownBy(() -> locate(alone)).hasMessageContaining("no quorum");
      assertThatThrownBy(() -> locate(minority)).hasMessageContaining("no quorum");
      assertThatThrownBy(() -> locate(silent)).hasMessageContaining("cannot be checked");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rediss+sentinel://ann:p@/w@a,[::1],b:7/shop/2",
        "rediss-sentinel://ann:p%40%2Fw@a,[::1],b:7/2#shop"
      })
  void bothFormsOfTheUrlAreRead(String url) {
    RedisAddress first = new RedisAddress(true, "a", 26_379, "ann", "p@/w", 2);
    assertThat(SentinelUrl.parse("--redis", url))
        .isEqualTo(
            new SentinelUrl(
                List.of(first, first.withHost("[::1]", 26_379), first.withHost("b", 7)), "shop"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "redis+sentinel://:secret@a",
        "redis+sentinel://:secret@a,/shop",
        "sentinel://:secret@a;sentinel://b"
      })
  void aMalformedUrlIsExplainedWithoutItsPassword(String url) {
    assertThat(SentinelUrl.hasSentinelScheme(url)).isTrue();
    assertThatThrownBy(() -> SentinelUrl.parse("--redis", url))
        .hasMessageContaining("/MASTER")
        .hasMessageNotContaining("secret");
  }
}
