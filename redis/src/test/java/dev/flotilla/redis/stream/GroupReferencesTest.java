package dev.flotilla.redis.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupReferencesTest {
  private final RedisFixture redis = new RedisFixture();

  private List<String> run(String... lines) {
    return ReplyText.of(redis.pipeline(lines));
  }

  /** The group reads 900 of 1,000 entries, and leaves every tenth pending. */
  @BeforeEach
  void fill() {
    redis.call("EVAL", "for i = 1, 1000 do redis.call('XADD', 's', i, 'f', i) end", "0");
    run("XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 900 STREAMS s >");
    redis.call(
        "EVAL",
        "for i = 1, 900 do if i % 10 > 0 then redis.call('XACK', 's', 'g', i) end end",
        "0");
  }

  private String runWithEmptyCache(String line) {
    return ReplyText.of(redis.addBalancer().connect().run(line));
  }

  @Test
  void ackedTrimmingKeepsPendingAndUnreadEntries() {
    assertThat(runWithEmptyCache("XTRIM s MINID 16 ACKED")).isEqualTo(":14");
    assertThat(runWithEmptyCache("XTRIM s MAXLEN 500 ACKED")).isEqualTo(":486");
    assertThat(runWithEmptyCache("XTRIM s MAXLEN 0 ACKED")).isEqualTo(":310");
    assertThat(run("XLEN s", "XRANGE s 881 901"))
        .containsExactly(":190", "[[890-0, [f, 890]], [900-0, [f, 900]], [901-0, [f, 901]]]");
  }

  @Test
  void delrefTrimmingRemovesPendingEntries() {
    assertThat(runWithEmptyCache("XTRIM s MAXLEN 500 DELREF")).isEqualTo(":500");
    assertThat(run("XPENDING s g")).containsExactly("[:40, 510-0, 900-0, [[c, 40]]]");
  }

  @Test
  void theLastGroupToAcknowledgeDeletesTheEntry() {
    run("XGROUP CREATE s late 9", "XREADGROUP GROUP late c COUNT 1 STREAMS s >");
    assertThat(run("XACKDEL s g ACKED IDS 2 10 11", "XACKDEL s late ACKED IDS 1 10", "XLEN s"))
        .containsExactly("[:2, :-1]", "[:1]", ":999");
  }
}
