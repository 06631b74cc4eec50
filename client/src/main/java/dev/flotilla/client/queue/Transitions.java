package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Builds the transaction for each change of a job's state. */
public record Transitions(QueueKeys keys) {
  /** Returns the operation that stores a new job. */
  public Command enqueue(String id, JobRecord record, JobState state, long timeMillis) {
    return put(keys.waiting(state, id, timeMillis), record.encode());
  }

  /** Returns the operation that takes a unique key, and fails if another job has it. */
  public Command reserve(String unique, String id) {
    return Writes.put(bytes(keys.unique(unique)), bytes(id), Conditions.ABSENT, 0).message();
  }

  /** The second operation puts the running key. */
  List<Command> claim(StoredJob job, String worker) {
    return move(job, keys.running(worker, job.key().id()), job.record());
  }

  List<Command> promote(StoredJob job) {
    return makeReady(job, job.record(), job.key().timeMillis());
  }

  /**
   * Gives a job another key. A waiting job's time differs by a millisecond, and a running job gets
   * a name that is longer than that of any worker.
   */
  List<Command> rename(StoredJob job) {
    JobKey key = job.key();
    if (key.state() == JobState.RUNNING) {
      return move(job, keys.running(key.worker() + "0", key.id()), job.record());
    }
    long millis = key.timeMillis() + (key.timeMillis() < QueueKeys.MAX_MILLIS ? 1 : -1);
    return move(job, keys.waiting(key.state(), key.id(), millis), job.record());
  }

  /** Only the first operation is conditional, and it protects the others. */
  List<Command> complete(StoredJob job) {
    List<Command> ops = new ArrayList<>(List.of(remove(job.key().bytes(), job.revision())));
    if (!job.record().unique().isEmpty()) {
      byte[] unique = bytes(keys.unique(job.record().unique()));
      ops.add(Writes.delete(unique, Conditions.NONE, /* returnValue= */ false).message());
    }
    return ops;
  }

  /** Returns a job whose attempt does not count. */
  List<Command> giveBack(StoredJob job, long nowMillis) {
    return makeReady(job, job.record(), nowMillis);
  }

  /** Delays a job, or makes it dead if the record's attempts were its last. */
  List<Command> fail(
      StoredJob job,
      JobRecord failed,
      WorkerSettings settings,
      long nowMillis,
      RandomGenerator random) {
    if (failed.attempts() >= settings.maxAttempts()) {
      List<Command> ops = new ArrayList<>(complete(job));
      ops.add(put(keys.dead(job.key().id()), failed.encode()));
      return ops;
    }
    long delayMillis =
        Backoff.jittered(
            settings.firstBackoff().toMillis(),
            settings.maxBackoff().toMillis(),
            failed.attempts() - 1,
            random);
    return move(
        job, keys.waiting(JobState.DELAYED, job.key().id(), nowMillis + delayMillis), failed);
  }

  /** Takes a job from a worker that has vanished. */
  List<Command> rescue(
      StoredJob job, WorkerSettings settings, long nowMillis, RandomGenerator random) {
    JobRecord record = job.record();
    if (record.mustRunAlone()) {
      JobRecord crashed = record.failed("the worker ended or stalled while it ran only this job");
      return fail(job, crashed, settings, nowMillis, random);
    }
    return makeReady(job, record.withRescues(record.rescues() + 1), nowMillis);
  }

  /** Makes a key dead that is no readable job, and keeps its value as it is. */
  List<Command> setAside(JobKey key, long revision, ByteString value, RandomGenerator random) {
    String id = key.id().isEmpty() ? QueueKeys.newId(key.partition(), random) : key.id();
    return List.of(remove(key.bytes(), revision), put(keys.dead(id), value));
  }

  /** Gives a dead job all its attempts again. The third operation, if any, takes its unique key. */
  public List<Command> retry(String id, long revision, ByteString value, long nowMillis) {
    Optional<JobRecord> record = JobRecord.decode(value);
    List<Command> ops = new ArrayList<>();
    ops.add(remove(ByteString.copyFromUtf8(keys.dead(id)), revision));
    ops.add(
        put(
            keys.waiting(JobState.READY, id, nowMillis),
            record.map(old -> new JobRecord(old.unique(), old.payload()).encode()).orElse(value)));
    record
        .map(JobRecord::unique)
        .filter(unique -> !unique.isEmpty())
        .ifPresent(unique -> ops.add(reserve(unique, id)));
    return ops;
  }

  private List<Command> makeReady(StoredJob job, JobRecord record, long timeMillis) {
    return move(job, keys.waiting(JobState.READY, job.key().id(), timeMillis), record);
  }

  private static List<Command> move(StoredJob job, String to, JobRecord record) {
    return List.of(remove(job.key().bytes(), job.revision()), put(to, record.encode()));
  }

  private static Command remove(ByteString key, long revision) {
    return Writes.delete(
            key.toByteArray(), Conditions.revisionIs(revision), /* returnValue= */ false)
        .message();
  }

  private static Command put(String key, ByteString value) {
    return Writes.put(bytes(key), value.toByteArray(), Conditions.NONE, 0).message();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
