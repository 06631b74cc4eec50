package dev.flotilla.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.admin.v1.BackupTargetStatus;
import dev.flotilla.proto.source.v1.TargetRecord;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class BackupAgesTest {
  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;
  private static final long NOW = 20_000 * DAY;

  private final SortedMap<String, TargetRecord> targets = new TreeMap<>();

  private void service(String name, long ageMillis) {
    TargetRecord.Builder target = TargetRecord.newBuilder();
    target.getProgressBuilder().setContinuous(true).setRestorableMillis(NOW - ageMillis);
    targets.put(name, target.build());
  }

  private void backup(String name, long ageMillis, long intervalMillis) {
    TargetRecord.Builder target = TargetRecord.newBuilder().setBackupIntervalMillis(intervalMillis);
    target.getProgressBuilder().setBackupMillis(NOW - ageMillis);
    targets.put(name, target.build());
  }

  private BackupStatus status() {
    return new BackupAges(targets, OptionalLong.of(NOW), NOW).status();
  }

  private List<String> late() {
    return status().getTargetsList().stream()
        .filter(BackupTargetStatus::getLate)
        .map(BackupTargetStatus::getName)
        .toList();
  }

  @Test
  void aLongDeadServiceDeterminesTheRestorableAgeDespiteALiveOne() {
    service("alive", 3_000);
    service("dead", 400 * DAY);
    assertThat(late()).containsExactly("dead");
    assertThat(status().getRestorableAgeMillis()).isEqualTo(400 * DAY);
    assertThat(status().getTargets(0).getRestorableAgeMillis()).isEqualTo(3_000);
  }

  @Test
  void aServiceWhoseTargetHasLostEverythingHasNoAge() {
    service("alive", 3_000);
    service("emptied", NOW - 1);
    assertThat(late()).containsExactly("emptied");
    assertThat(status().hasRestorableAgeMillis()).isFalse();
  }

  @Test
  void backupsThatAreNotDueDoNotMakeAServiceLookOld() {
    service("service", 3_000);
    backup("once", 5 * DAY, 0);
    backup("nightly", 20 * HOUR, DAY);
    backup("weekly", 6 * DAY, 7 * DAY);
    assertThat(late()).isEmpty();
    assertThat(status().getRestorableAgeMillis()).isEqualTo(3_000);

    backup("nightly", 3 * DAY, DAY);
    assertThat(late()).containsExactly("nightly");
    assertThat(status().getRestorableAgeMillis()).isEqualTo(3 * DAY);
  }

  @Test
  void theNewestOneOffBackupStopsCountingAsLateAfterTwoWeeks() {
    backup("monday", 4 * DAY, 0);
    backup("tuesday", 3 * DAY, 0);
    assertThat(late()).containsExactly("tuesday");

    backup("monday", 16 * DAY, 0);
    backup("tuesday", 15 * DAY, 0);
    assertThat(late()).isEmpty();
    assertThat(status().getRestorableAgeMillis()).isEqualTo(15 * DAY);
  }

  @Test
  void aGroupTimeThatIsAheadHidesNoDowntime() {
    backup("t", -30 * DAY, 0);
    targets.put("t", targets.get("t").toBuilder().setBackupAheadMillis(30 * DAY).build());
    for (OptionalLong group : List.of(OptionalLong.of(NOW + 30 * DAY), OptionalLong.empty())) {
      BackupStatus later = new BackupAges(targets, group, NOW + 3 * DAY).status();
      assertThat(later.getRestorableAgeMillis()).isEqualTo(3 * DAY);
      assertThat(later.getTargets(0).getLate()).isTrue();
    }
  }
}
