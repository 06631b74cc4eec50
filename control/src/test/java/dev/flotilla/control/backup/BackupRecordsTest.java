package dev.flotilla.control.backup;

import static dev.flotilla.proto.source.v1.UpdateRecordRequest.Step.STEP_ACQUIRE;
import static dev.flotilla.proto.source.v1.UpdateRecordRequest.Step.STEP_RELEASE;
import static dev.flotilla.proto.source.v1.UpdateRecordRequest.Step.STEP_RENEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.backup.BackupRecords.NotTheWriterException;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class BackupRecordsTest {
  private static final int TTL = 30_000;

  private final Random random = new Random(1);
  private BackupRecord record = BackupRecord.getDefaultInstance();
  private long nowMillis = 1_000_000;

  private static UpdateRecordRequest.Builder step(UpdateRecordRequest.Step step, int writer) {
    return UpdateRecordRequest.newBuilder()
        .setStep(step)
        .setTarget("/backups")
        .setName("writer " + writer)
        .setToken(writer)
        .setTtlMillis(TTL);
  }

  private TargetRecord apply(UpdateRecordRequest.Builder request) {
    record = BackupRecords.update(record, request.build(), nowMillis, random);
    return record.getTargetsOrThrow(request.getTarget());
  }

  private void assertRefused(UpdateRecordRequest.Builder request, String why) {
    assertThatThrownBy(() -> apply(request))
        .isInstanceOf(NotTheWriterException.class)
        .hasMessageContaining(why);
  }

  @Test
  void leavingAGenerationIsIdempotentAndRecordsItAsAnAncestor() {
    record = BackupRecord.newBuilder().addAncestors(6).build();
    apply(step(STEP_ACQUIRE, 1).setProgress(ArchiveProgress.newBuilder().setRestorableMillis(9)));
    long parent = record.getGeneration();

    assertThat(apply(step(STEP_RENEW, 1).setLeaveGeneration(parent)).getProgress())
        .isEqualTo(ArchiveProgress.getDefaultInstance());
    long child = record.getGeneration();
    apply(step(STEP_RENEW, 1).setLeaveGeneration(parent));

    assertThat(record.getGeneration()).isEqualTo(child).isNotEqualTo(parent);
    assertThat(record.getAncestorsList()).containsExactly(parent, 6L);
  }

  @Test
  void aSecondWriterGetsTheLeaseAfterExpiryAndTheFirstCannotRenew() {
    apply(step(STEP_ACQUIRE, 1));
    long generation = record.getGeneration();
    apply(step(STEP_ACQUIRE, 1));
    nowMillis += TTL - 1;
    assertRefused(step(STEP_ACQUIRE, 2), "writer 1 writes to /backups");
    nowMillis += 1;
    apply(step(STEP_ACQUIRE, 2));
    assertRefused(step(STEP_RENEW, 1), "passed to writer 2");
    assertThat(apply(step(STEP_RELEASE, 1)).getWriter().getToken()).isEqualTo(2);
    assertThat(record.getGeneration()).isNotZero().isEqualTo(generation);
  }

  @Test
  void anExpiredLeaseThatNobodyTookIsRenewedButAReleasedOneIsNot() {
    apply(step(STEP_ACQUIRE, 1));
    nowMillis += 10 * TTL;
    assertThat(apply(step(STEP_RENEW, 1)).getWriter().getExpiresAtMillis())
        .isEqualTo(nowMillis + TTL);
    assertThat(apply(step(STEP_RELEASE, 1)).getKeepLogMillis()).isZero();
    assertRefused(step(STEP_RENEW, 1), "has passed");
    apply(step(STEP_ACQUIRE, 2));
  }

  @Test
  void aSuccessorOfTheServiceFindsTheLogKeptAndTheRestorablePoint() {
    apply(step(STEP_ACQUIRE, 1));
    ArchiveProgress.Builder progress = ArchiveProgress.newBuilder().setContinuous(true);
    apply(step(STEP_RENEW, 1).setProgress(progress.setRestorableMillis(500).putArchived(1, 9)));
    apply(step(STEP_RENEW, 1).setProgress(progress.clearRestorableMillis()));
    TargetRecord left = apply(step(STEP_RELEASE, 1));
    assertThat(left.getKeepLogMillis()).isEqualTo(BackupRecords.ARCHIVER_RESTART_GRACE_MILLIS);
    assertThat(left.getProgress().getArchivedMap()).containsEntry(1, 9L);

    ArchiveProgress found = apply(step(STEP_ACQUIRE, 2)).getProgress();
    assertThat(found.getRestorableMillis()).isEqualTo(500);
    assertThat(found.getArchivedMap()).isEmpty();
  }

  @Test
  void theRecordForgetsTheTargetThatHasBeenIdleLongest() {
    for (int i = 0; i < BackupRecords.MAX_TARGETS; i++) {
      apply(step(STEP_ACQUIRE, 1).setTarget("t" + i));
      nowMillis++;
    }
    assertRefused(step(STEP_ACQUIRE, 1), "other targets");
    nowMillis += TTL;
    apply(step(STEP_ACQUIRE, 1));
    assertThat(record.getTargetsMap()).hasSize(BackupRecords.MAX_TARGETS).doesNotContainKey("t0");
  }

  @Test
  void malformedStepsAreRefused() {
    for (UpdateRecordRequest.Builder wrong :
        List.of(
            step(STEP_ACQUIRE, 0),
            step(STEP_ACQUIRE, 1).clearStep(),
            step(STEP_ACQUIRE, 1).clearTarget(),
            step(STEP_ACQUIRE, 1).setName("two\nlines"),
            step(STEP_ACQUIRE, 1).setTarget("x".repeat(1_025)),
            step(STEP_ACQUIRE, 1).setTtlMillis(-1))) {
      assertThatIllegalArgumentException().isThrownBy(() -> apply(wrong));
    }
  }

  private TargetRecord write(String target, ArchiveProgress.Builder progress) {
    apply(step(STEP_ACQUIRE, 1).setTarget(target));
    apply(step(STEP_RENEW, 1).setTarget(target).setProgress(progress));
    return apply(step(STEP_RELEASE, 1).setTarget(target));
  }

  private TargetRecord backUp(String target) {
    return write(target, ArchiveProgress.newBuilder().setBackupMillis(nowMillis));
  }

  @Test
  void aDeadServiceIsNotPushedOutBySingleBackups() {
    write("service", ArchiveProgress.newBuilder().setContinuous(true).setRestorableMillis(5));
    for (int i = 0; i < 40; i++) {
      nowMillis += TTL;
      backUp("once " + i);
    }
    assertThat(record.getTargetsMap())
        .hasSize(BackupRecords.MAX_TARGETS)
        .containsKeys("service", "once 39");
  }

  @Test
  void theNewestBackupIsNotPushedOutByAttemptsThatFailed() {
    backUp("whole");
    for (int i = 0; i < 40; i++) {
      nowMillis += TTL;
      write("failed " + i, ArchiveProgress.newBuilder());
    }
    assertThat(record.getTargetsMap()).containsKey("whole");
  }

  @Test
  void aTargetThatHasLostObjectsCanReportAnEarlierPoint() {
    write("t", ArchiveProgress.newBuilder().setRestorableMillis(900).setBackupMillis(800));
    ArchiveProgress.Builder lower =
        ArchiveProgress.newBuilder().setRestorableMillis(500).setBackupMillis(400);
    assertThat(write("t", lower).getProgress()).isEqualTo(lower.build());
  }

  @Test
  void aTargetIsRetiredOnlyWithoutAWriter() {
    UpdateRecordRequest.Builder retire =
        UpdateRecordRequest.newBuilder()
            .setStep(UpdateRecordRequest.Step.STEP_RETIRE)
            .setTarget("/backups");
    apply(step(STEP_ACQUIRE, 1));
    assertRefused(retire, "writer 1 writes to /backups");

    nowMillis += TTL;
    for (int repetition = 0; repetition < 2; repetition++) {
      record = BackupRecords.update(record, retire.build(), nowMillis, random);
      assertThat(record.getTargetsMap()).isEmpty();
    }
    assertRefused(step(STEP_RENEW, 1), "passed to nobody");
  }

  @Test
  void aTargetWithRecurringBackupsIsNeverEvictedFromTheRecord() {
    backUp("nightly");
    nowMillis += 60_000;
    assertThat(backUp("nightly").getBackupIntervalMillis()).isZero();
    nowMillis += 86_400_000;
    assertThat(backUp("nightly").getBackupIntervalMillis()).isEqualTo(86_400_000);

    for (int i = 1; i < BackupRecords.HARD_MAX_TARGETS; i++) {
      nowMillis++;
      write(
          "service " + i,
          ArchiveProgress.newBuilder().setContinuous(true).setBackupMillis(nowMillis));
    }
    assertThat(record.getTargetsMap()).containsKey("nightly");
    assertRefused(step(STEP_ACQUIRE, 1), "flotilla backup retire");
  }

  @Test
  void aBackupsClockOffsetIsRecorded() {
    ArchiveProgress.Builder progress = ArchiveProgress.newBuilder().setBackupMillis(nowMillis);
    UpdateRecordRequest report = step(STEP_ACQUIRE, 1).setProgress(progress).build();
    record =
        BackupRecords.update(
            record, report, new BackupRecords.UpdateContext(nowMillis, 7_000), random);
    assertThat(apply(step(STEP_RENEW, 1)).getBackupAheadMillis()).isEqualTo(7_000);
  }
}
