package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the Java client's job queue, one for each of its rules. */
final class JobMutants {
  private JobMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("job-completed-without-condition", "a handler that has lost its job still completes it")
            .edit(
                "Transitions",
                "new ArrayList<>(List.of(remove(job.key().bytes(), job.revision())));",
                "new ArrayList<>(List.of(Writes.delete(job.key().bytes().toByteArray(), Conditions.NONE, false).message()));"),
        of(
                "job-moved-without-condition",
                "a job is moved although it has changed since it was read")
            .edit(
                "Transitions",
                "return List.of(remove(job.key().bytes(), job.revision()),",
                "return List.of(Writes.delete(job.key().bytes().toByteArray(), Conditions.NONE, false).message(),"),
        of("job-dropped-when-dead", "a job without attempts left is deleted")
            .edit("Transitions", "ops.add(put(keys.dead(job.key().id()), failed.encode()));", ""),
        of("job-keeps-unique-key", "a finished job keeps its unique key")
            .edit("Transitions", "if (!job.record().unique().isEmpty()) {", "if (ops.isEmpty()) {"),
        of("job-stray-is-kept", "a claim whose answer was lost stays with its worker")
            .edit("Rescuer", ".forEach(this::returnStray);", ".forEach(key -> {});"),
        of("job-not-rescued", "the jobs of a dead worker stay with it")
            .edit("Rescuer", "keys.forEach(this::rescue);", ""),
        of("job-taken-from-living-worker", "a job is rescued although its worker has its lock")
            .edit("Rescuer", "!membership.contains(worker)", "!keys.isEmpty()")
            .edit("Rescuer", "lock instanceof KvAnswer.Absent", "lock != null"),
        of("job-runs-without-lock", "a worker that has lost its lock lets its handlers run")
            .edit("WorkerMembership", "onLost.run();", ""),
        of("job-crash-counts-for-neighbours", "a crash is an attempt of every job in the worker")
            .edit("Transitions", "if (record.mustRunAlone()) {", "if (nowMillis > 0) {"),
        of("job-crash-never-counts", "a job that crashes its workers is rescued for ever")
            .edit("Transitions", "if (record.mustRunAlone()) {", "if (nowMillis < 0) {"),
        of("job-suspect-has-company", "other jobs start beside one that must run alone")
            .edit("Attempts", "runsOneAlone |= ready.record().mustRunAlone();", ""),
        of("job-stop-counts", "a worker that stops counts the attempts that it interrupts")
            .edit(
                "Attempts",
                "attempt.revoke(); giveBack(attempt);",
                "attempt.revoke(); fail(attempt, \"\");"),
        of("job-without-timeout", "a handler may hang for ever")
            .edit("Attempts", "() -> onTimeout(attempt)", "() -> {}"),
        of("job-promoted-early", "a delayed job is made ready before it is due")
            .edit("WorkerMembership", "return clusterMillis +", "return 60_000 + clusterMillis +"),
        of("job-beyond-threads", "a claim takes more jobs than there are free threads")
            .edit("Claimer", ".limit(attempts.freeThreads())", ""),
        of("job-without-sweep", "a worker relies on its watch")
            .edit("QueueWorker", "access.after(sweepNanos, this::sweepRegularly);", ""),
        of("job-unreadable-is-kept", "a key that is no job stays in the queue")
            .edit("QueueAccess", "change(key, readable -> List.of())", "key.id()"));
  }

  private static Mutant of(String name, String what) {
    return Mutant.of(name, "jobs", what).in(Focus.JOBS).within(30);
  }
}
