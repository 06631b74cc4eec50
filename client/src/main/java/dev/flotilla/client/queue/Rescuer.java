package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Returns the running jobs that nobody runs: those of workers that have vanished, and this worker's
 * own if their claim has taken effect without an answer. The next sweep makes up for any failure.
 */
record Rescuer(
    QueueAccess access, WorkerSettings settings, WorkerMembership membership, Attempts attempts) {
  void sweep() {
    list(
        access.keys.prefix(JobState.RUNNING),
        page -> {
          if (page.isPresent() && !page.get().hasMore()) {
            inspect(page.get());
            return;
          }
          for (int partition = 0; partition < QueueKeys.PARTITIONS; partition++) {
            list(
                access.keys.prefix(JobState.RUNNING, partition),
                part -> part.ifPresent(this::inspect));
          }
        });
  }

  private void list(String prefix, Consumer<Optional<QueueAccess.Page>> then) {
    access.list(prefix, QueueAccess.MAX_PAGE_KEYS, /* withValues= */ false, then);
  }

  private void inspect(QueueAccess.Page page) {
    Map<String, List<JobKey>> byWorker = new TreeMap<>();
    for (JobKey key : access.keysOf(page)) {
      byWorker.computeIfAbsent(key.worker(), worker -> new ArrayList<>()).add(key);
    }
    byWorker.forEach((worker, keys) -> {
      if (worker.equals(membership.name())) {
        Set<ByteString> known = attempts.runningKeys();
        keys.stream().filter(key -> !known.contains(key.bytes())).forEach(this::returnStray);
      } else if (!membership.contains(worker)) {
        // The list of members may be older than the worker.
        access.read(
            membership.keyOf(worker),
            lock -> {
              if (lock instanceof KvAnswer.Absent) {
                keys.forEach(this::rescue);
              }
            });
      }
    });
  }

  private void returnStray(JobKey key) {
    // The worker may have claimed the job again while it was read.
    access.change(
        key,
        job ->
            attempts.runningKeys().contains(key.bytes())
                ? List.of()
                : access.transitions.giveBack(job, membership.nowMillis()));
  }

  private void rescue(JobKey key) {
    access.change(
        key,
        job -> access.transitions.rescue(job, settings, membership.nowMillis(), access.random));
  }
}
