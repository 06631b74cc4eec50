package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.quota.QuotaSurvey;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The keeper in a real driver, over real state machines. It lies here for the scene. */
class QuotaKeeperTest {
  private static final int KEY_BYTES = 100;

  private final MoveScene scene = new MoveScene(1);
  private final QuotaSurvey survey = new QuotaSurvey(scene, scene.cluster.environment().ticker());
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
            new QuotaStatus("t/", 10_000, false, 10_000, 100, 0, 25, true, false, List.of()));

    scene.put("t/1", "");
    pass(1);
    write("t/", 1);
  }

  @Test
  void writesGoOnWithoutAKeeper() {
    write("t/", 10);
    setQuotas(quota("t/", 5, false));
    pass(2);
    assertThat(write("t/")).isEqualTo(Status.STATUS_INVALID);

    driver.close();
    pass(10);

    write("t/", 1);
  }

  @Test
  void aSilentGroupCountsForTenSeconds() {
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
  void ofAFewLargeKeysOnlyOneGoes() {
    setQuotas(quota("c/", 4, true).toBuilder().setBytes(4 * KEY_BYTES - 1).build());
    write("c/" + tagOf(1), 2);
    write("c/" + tagOf(2), 2);
    pass(3);

    assertThat(status().keys()).isEqualTo(3);
  }

  @Test
  void aCacheRefusesOnlyWhileItsEvictionKeepsLosing() {
    setQuotas(quota("c/", 10, true));
    // No victim ever reaches the keeper.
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
  void withoutAQuotaNobodyIsAsked() {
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
}
