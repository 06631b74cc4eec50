package dev.flotilla.control.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QuotaChangesTest {
  private final FakeCluster cluster = new FakeCluster(1, 3);

  private void set(String prefix, boolean evicts) {
    Quota.Builder quota = Quota.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setBytes(1);
    cluster.apply(new QuotaChanges(cluster.state).set(quota.setEvicts(evicts).build()).change());
  }

  private void assertRefused(String prefix, boolean evicts, String reason) {
    assertThatThrownBy(() -> set(prefix, evicts))
        .isInstanceOf(RefusedChange.class)
        .hasMessageContaining(reason);
  }

  @Test
  void quotasAreKeptInOrderAndNoneLiesWithinAnother() {
    set("redis/10/", true);
    set("redis/1/", false);
    set("redis/1/", true);

    assertThat(cluster.state.quotas())
        .extracting(quota -> quota.getPrefix().toStringUtf8() + quota.getEvicts())
        .containsExactly("redis/1/true", "redis/10/true");
    assertRefused("redis/1/a", false, "'redis/1/'");
    assertRefused("", false, "within another");
  }

  @Test
  void aPrefixThatWouldCoverTooMuchIsRefused() {
    assertRefused("redis/1", false, "write redis/1/");
    assertRefused("", true, "all keys");
    List.of("r", "redis/", "redis/{").forEach(prefix -> assertRefused(prefix, true, "own keys"));
    assertRefused("a\u001b[2J", false, "control characters");
    assertRefused("a".repeat(129), false, "128 bytes");

    set("redis/", false);
    set("redistribution/", true);
  }

  @Test
  void aPatternIsRefusedBecauseItWouldLimitNothing() {
    assertRefused("cache/*", false, "no pattern");
  }

  @Test
  void atMost256QuotasAreAllowed() {
    IntStream.range(0, 256).forEach(i -> set(i + "/", false));

    assertRefused("more/", false, "256 quotas");
    set("0/", true);
  }

  @Test
  void settingAQuotaAgainEndsItsAllowanceAndKeepsItsCounters() {
    set("a/", false);
    Quota quota =
        cluster.state.quotas().getFirst().toBuilder()
            .setRetiredEvictedKeys(3)
            .setRetiredRefusedWrites(4)
            .build();
    QuotaList list =
        QuotaList.newBuilder().addQuotas(quota.toBuilder().setAllowanceBytes(5)).build();
    cluster.apply(new StateChange(cluster.state).put(StateKeys.QUOTAS, list));

    set("a/", false);

    assertThat(cluster.state.quotas()).containsExactly(quota).allMatch(Quota::getExactSizes);
  }
}
