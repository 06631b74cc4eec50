package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.waiting.Wait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Predicate;

/**
 * The woken commands of one {@link BatchRun} that have found nothing so far. As in Redis, they run
 * again directly after each job that writes one of their keys, oldest first.
 */
final class BlockedJobs {
  private final WriteBuffer writes;

  /** Runs a job, and returns false if the run has to stop. */
  private final Predicate<Job> run;

  private final Map<ByteString, List<Job>> byKey = new LinkedHashMap<>();

  BlockedJobs(WriteBuffer writes, Predicate<Job> run) {
    this.writes = writes;
    this.run = run;
  }

  /** Adds the job that has just run if it is blocked, and otherwise serves the keys it wrote. */
  void afterRunOf(Job job) {
    JobResult.Blocked blocked = job.result.blocked;
    if (blocked == null) {
      serveWrittenKeys();
    } else if (job.waiter != null) {
      for (ByteString key : blocked.condition().keys()) {
        byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(job);
      }
    }
  }

  boolean hasHadJobs() {
    return !byKey.isEmpty();
  }

  private void serveWrittenKeys() {
    SequencedSet<BatchKey> ready = new LinkedHashSet<>(writes.keysOfJob());
    while (!ready.isEmpty()) {
      BatchKey key = ready.removeFirst();
      List<ByteString> exhaustedGroups = new ArrayList<>(0);
      for (Job job : byKey.getOrDefault(key.name, List.of())) {
        JobResult.Blocked blocked = job.result.blocked;
        if (blocked == null || !mayServe(key, blocked.condition(), exhaustedGroups)) {
          continue;
        }
        if (!run.test(job)) {
          return;
        }
        if (job.result.blocked == null) {
          ready.addAll(writes.keysOfJob()); // BLMOVE makes its destination ready.
        } else if (blocked.condition().group() != null) {
          exhaustedGroups.add(blocked.condition().group());
        }
      }
    }
  }

  /** Any write concerns the readers of a consumer group, because it may have removed the group. */
  private static boolean mayServe(BatchKey key, Wait wait, List<ByteString> exhaustedGroups) {
    if (wait.group() != null) {
      return !exhaustedGroups.contains(wait.group());
    }
    Item item = key.current();
    return item != null && item.type() == wait.type();
  }
}
