package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the quota enforcer in a real driver with real state machines. The test is in this package
 * because it uses {@link MoveScene}.
 */
class QuotaEnforcerTest {
  private static final int KEY_BYTES = 100;
  private static final long STREAM_BYTES = 3_000_000;

  private final MoveScene scene = new MoveScene(1);
  private final QuotaUsageCollector survey =
      new QuotaUsageCollector(scene, scene.cluster.environment().ticker());
  private final ClusterDriver driver = scene.drive();
  private int written;

  private void setQuotas(Quota... quotas) {
    QuotaList list = QuotaList.newBuilder().addAllQuotas(List.of(quotas)).build();
    scene.cluster.apply(new StateChange(scene.cluster.state).put(StateKeys.QUOTAS, list));
  }

  private static Quota quota(String prefix, int keys, boolean evicts) {
    return Quota.newBuilder()
        .setPrefix(ByteString.copyFromUtf8(prefix))
        .setBytes((long) keys * KEY_BYTES)
        .setEvicts(evicts)
        .build();
  }

  private Status write(String prefix) {
    String key = prefix + ++written;
    return scene.put(key, "v".repeat(KEY_BYTES - key.length()));
  }

  private void write(String prefix, int keys) {
    IntStream.range(0, keys).forEach(_ -> assertThat(write(prefix)).isEqualTo(Status.STATUS_OK));
  }

  private void pass(int seconds) {
    scene.cluster.pass(Duration.ofSeconds(seconds));
  }

  private QuotaStatus status() {
    CompletableFuture<List<QuotaStatus>> all = survey.fetch(scene.cluster.state);
    scene.runUntil(all::isDone);
    return all.join().getFirst();
  }

  @Test
  void aQuotaRefusesInAllGroupsWhileTheirSumFillsIt() {
    setQuotas(quota("t/", 100, false));
    write("t/", 99);
    pass(2);
    write("t/", 1);
    pass(1);

    for (int second = 0; second < 25; second++) {
      assertThat(write("t/")).isEqualTo(Status.STATUS_INVALID);
      pass(1);
    }
    write("other/", 1);
    assertThat(status())
        .isEqualTo(
            new QuotaStatus(
                "t/", 10_000, false, 10_000, 100, 0, 25, true, false, List.of(), false, 0, 0));

    scene.put("t/1", "");
    pass(1);
    write("t/", 1);
  }

  @Test
  void writesAreAcceptedAgainAfterTheEnforcerStops() {
    write("t/", 10);
    setQuotas(quota("t/", 5, false));
    pass(2);
    assertThat(write("t/")).isEqualTo(Status.STATUS_INVALID);

    driver.close();
    pass(10);

    write("t/", 1);
  }

  @Test
  void aSilentGroupsUsageCountsForTenSeconds() {
    String tag = tagOf(1);
    write("t/" + tagOf(2), 10);
    setQuotas(quota("t/", 10, false));
    pass(2);
    scene.group(2).down = true;

    pass(8);
    assertThat(write("t/" + tag)).isEqualTo(Status.STATUS_INVALID);
    assertThat(status().silentGroups()).containsExactly("g2");
    pass(3);
    write("t/" + tag, 1);
  }

  private String tagOf(int group) {
    return IntStream.range(0, 100)
        .mapToObj(i -> "{" + i + "}")
        .filter(tag -> scene.ownerOf(tag) == group)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void evictionBeginsBeyondTheQuotaAndStopsAtNineTenths() {
    setQuotas(quota("c/", 1_000, true));
    write("c/", 1_000);
    write("d/", 10);
    pass(2);
    assertThat(status().evictedKeys()).isZero();

    write("c/", 500);
    pass(2);

    assertThat(status().keys()).isBetween(898L, 901L);
    assertThat(status().evictedKeys()).isEqualTo(1_500 - status().keys());
    assertThat(scene.storedKeys()).isEqualTo(status().keys() + 10);
  }

  @Test
  void stepsThatAreLostLateOrRepeatedDuringMovesEvictNoMore() {
    setQuotas(quota("c/", 1_000, true));
    write("c/", 3_000);
    MoveScene.Fault[] faults = MoveScene.Fault.values();
    scene.faults =
        () -> faults[Math.max(0, scene.random.nextInt(4 * faults.length) - 3 * faults.length)];
    scene.setWeight(3, 1);
    pass(10);
    scene.faults = () -> MoveScene.Fault.NONE;
    scene.settle();
    pass(2);

    assertThat(status().keys()).isBetween(850L, 1_000L).isEqualTo(scene.storedKeys());
  }

  @Test
  void aGroupDoesNotEvictTheShareOfOneThatHasFallenSilent() {
    write("c/" + tagOf(1), 1_000);
    write("c/" + tagOf(2), 1_000);
    setQuotas(quota("c/", 2_000, true));
    pass(2);

    setQuotas(quota("c/", 200, true));
    scene.runUntil(() -> scene.storedKeys() < 2_000);
    scene.group(2).down = true;
    pass(8);
    scene.group(2).down = false;
    pass(2);

    assertThat(List.of(scene.group(1).leader.stats().keys(), scene.group(2).leader.stats().keys()))
        .containsExactly(90L, 90L);
  }

  @Test
  void aQuotaExceededByOneByteEvictsOnlyOneKey() {
    setQuotas(quota("c/", 4, true).toBuilder().setBytes(4 * KEY_BYTES - 1).build());
    write("c/" + tagOf(1), 2);
    write("c/" + tagOf(2), 2);
    pass(3);

    assertThat(status().keys()).isEqualTo(3);
  }

  @Test
  void anEvictingQuotaRefusesWritesOnlyWhileEvictionKeepsFailing() {
    setQuotas(quota("c/", 10, true));
    // Corrupt every response that lists eviction candidates, so that the enforcer cannot evict.
    scene.tamper =
        answer -> {
          QuotaResult result = MoveScene.parse(QuotaResult.parser(), answer);
          return result.getVictimsCount() == 0 ? answer : new byte[] {-1};
        };
    for (int second = 0; second < 10; second++) {
      write("c/", 10);
      pass(1);
    }
    pass(3);
    assertThat(write("c/")).isEqualTo(Status.STATUS_INVALID);

    scene.tamper = answer -> answer;
    pass(2);
    write("c/", 1);
  }

  @Test
  void withoutAQuotaNoGroupIsPolled() {
    pass(5);
    int idle = scene.calls;
    pass(5);
    assertThat(scene.calls).isEqualTo(idle);

    write("t/", 10);
    setQuotas(quota("t/", 5, false));
    pass(2);
    setQuotas();
    pass(2);
    idle = scene.calls;
    pass(5);

    assertThat(scene.calls).isEqualTo(idle);
    write("t/", 1);
  }

  /** Writes the root of a stream that has a consumer group and {@link #STREAM_BYTES} of entries. */
  private void writeStream(String key) {
    String start = "010000020100";
    String entries =
        "011b0019"
            + "000000000001"
            + "0000000001"
            + "%012x".formatted(STREAM_BYTES)
            + "00".repeat(8);
    String groups = "01" + "0020" + "0167" + "1d" + "00".repeat(29) + "0000".repeat(5);
    Command.Builder command = Command.newBuilder();
    Commit.Builder commit = command.getCommitBuilder();
    commit.getAttemptBuilder().setAnchorSlot(MoveScene.slotOf(key));
    commit
        .getPartBuilder()
        .addOpsBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setType(ValueType.VALUE_TYPE_STREAM)
        .setValue(ByteString.fromHex(start + entries + groups));
    assertThat(scene.execute(scene.ownerOf(key), command.build()).getStatus())
        .isEqualTo(Status.STATUS_OK);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRecountNeitherEvictsNorRefusesAndLeavesTheSameRoom(boolean evicts) {
    writeStream("t/stream");
    write("t/", 600);
    setQuotas(quota("t/", 1_000, evicts));

    for (int i = 0; i < 398; i++) {
      write("t/", 1);
      scene.cluster.pass(Duration.ofMillis(10));
    }
    assertThat(status().usedBytes()).isGreaterThan(STREAM_BYTES);
    assertThat(status().allowanceBytes()).isEqualTo(STREAM_BYTES);
    assertThat(status().counting()).isFalse();
    assertThat(scene.storedKeys()).isEqualTo(999);

    write("t/", 2);
    pass(2);
    assertThat(evicts ? status().evictedKeys() > 0 : status().full()).isTrue();
  }

  @Test
  void evictionSparesAStreamThatIsCoveredByTheAllowance() {
    write("t/", 90);
    writeStream("t/stream");
    setQuotas(quota("t/", 100, true));
    pass(3);
    write("t/", 20);
    pass(5);

    assertThat(status().usedBytes()).isBetween((long) STREAM_BYTES, status().effectiveLimitBytes());
    assertThat(status().keys()).isGreaterThan(80);
  }

  @Test
  void aQuotaThatHoldsItsExactCountGetsNoAllowance() {
    writeStream("t/stream");
    setQuotas(quota("t/", 100_000, false));
    pass(3);

    assertThat(status().usedBytes()).isGreaterThan(STREAM_BYTES);
    assertThat(status().allowanceBytes()).isZero();
  }

  @Test
  void aRecountWaitsForASilentGroup() {
    writeStream("t/" + tagOf(2));
    scene.group(2).down = true;
    setQuotas(quota("t/", 10, true));
    pass(15);
    scene.group(2).down = false;
    pass(4);

    assertThat(status().allowanceBytes()).isEqualTo(STREAM_BYTES);
    assertThat(scene.storedKeys()).isOne();
  }

  @Test
  void aVolatileQuotaEvictsWhereTheTtlsAreAndRefusesWhenNoneIsLeft() {
    write("c/" + tagOf(1), 50);
    for (int i = 100; i < 200; i++) {
      ByteString key = ByteString.copyFromUtf8("c/" + tagOf(2) + i);
      Put.Builder put =
          Put.newBuilder()
              .setKey(key)
              .setValue(ByteString.copyFrom(new byte[KEY_BYTES - key.size()]))
              .setTtlMillis(600_000);
      scene.execute(2, Command.newBuilder().setPut(put).build());
    }
    setQuotas(quota("c/", 100, true).toBuilder().setOnlyVolatile(true).setExactSizes(true).build());
    pass(3);
    assertThat(status().keys()).isEqualTo(50 + 45);
    assertThat(status().persistentBytes()).isEqualTo(50 * KEY_BYTES);

    write("c/", 60);
    pass(3);
    assertThat(status().keys()).isEqualTo(110);
    assertThat(status().evictedKeys()).isEqualTo(100);
    assertThat(status().remark()).isEqualTo("full");
    assertThat(write("c/")).isEqualTo(Status.STATUS_INVALID);
  }

  @Test
  void aFullQuotaStaysFullWhileItCountsItsVolatileKeys() {
    write("c/", 20);
    Quota refusing = quota("c/", 10, false).toBuilder().setExactSizes(true).build();
    setQuotas(refusing);
    pass(3);

    setQuotas(refusing.toBuilder().setEvicts(true).setOnlyVolatile(true).build());

    for (int tenth = 0; tenth < 30; tenth++) {
      assertThat(write("c/")).isEqualTo(Status.STATUS_INVALID);
      scene.cluster.pass(Duration.ofMillis(100));
    }
  }

  @ParameterizedTest
  @CsvSource({"149, false", "150, true"})
  void aQuotaIsOverfullAtOneAndAHalfTimesItsLimit(int keys, boolean overfull) {
    write("t/", keys);
    setQuotas(quota("t/", 100, false));
    pass(3);

    Command.Builder write = Command.newBuilder().setPassesQuota(true).setReliesOnRemoval(true);
    write.getPutBuilder().setKey(ByteString.copyFromUtf8("t/new"));
    assertThat(scene.execute(scene.ownerOf("t/new"), write.build()).getStatus())
        .isEqualTo(overfull ? Status.STATUS_INVALID : Status.STATUS_OK);
  }

  @Test
  void theCountersOutliveARemovedGroup() {
    write("c/" + tagOf(2), 20);
    setQuotas(quota("c/", 10, false));
    pass(3);
    assertThat(write("c/" + tagOf(2))).isEqualTo(Status.STATUS_INVALID);
    setQuotas(quota("c/", 10, true));
    pass(3);
    assertThat(status().evictedKeys()).isEqualTo(11);

    scene.drain(2);
    scene.runUntil(() -> !scene.cluster.state.groups().containsKey(2));

    assertThat(List.of(status().evictedKeys(), status().refusedWrites())).containsExactly(11L, 1L);
  }

  @Test
  void aSlotCountsOnceIfItsSourceFallsSilentAfterTheHandover() {
    scene.allowMoves(false);
    scene.setWeight(3, 1);
    String tag = scene.movingTag();
    int source = scene.ownerOf(tag);
    write("c/" + tag, 80);
    setQuotas(quota("c/", 100, true));
    pass(2);
    assertThat(status().keys()).isEqualTo(80);

    scene.afterStep =
        step -> scene.group(source).down |= step.hasActivate() && scene.ownerOf(tag) == 3;
    scene.allowMoves(true);
    scene.runUntil(() -> scene.group(source).down);
    pass(5);

    assertThat(status().evictedKeys()).isZero();
    assertThat(status().keys()).isEqualTo(80);
  }
}
