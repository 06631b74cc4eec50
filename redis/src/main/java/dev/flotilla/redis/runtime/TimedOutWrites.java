package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Cause.Unanswered;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.StepAnswer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The writes that this balancer has answered with TIMEOUT, and that may still take effect. Each is
 * {@linkplain Unanswered#cancellation cancelled}. Until its group has answered that, commands on
 * its keys {@linkplain OrderedRouter wait}, so it takes effect before them or never.
 *
 * <p>Any thread may look up keys. All else is confined to the engine loop.
 */
public final class TimedOutWrites {
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A group that returns even later will have been restarted, which ends all requests to it. */
  private static final long MAX_AGE_NANOS = TimeUnit.DAYS.toNanos(1);

  /** The keys of one command, which combines the writes of several clients under load. */
  private static final class Write {
    final List<ByteString> keys = new ArrayList<>();
    final long sinceNanos;
    long sentNanos;

    Write(long nowNanos) {
      sinceNanos = nowNanos;
      sentNanos = nowNanos;
    }
  }

  private final KvService router;
  private final EngineEnvironment environment;

  /** The number of writes of each key. */
  private final Map<ByteString, Integer> keys =
      new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());

  /**
   * Each group's writes, in the order of their last cancellations. The group's admission window and
   * circuit breaker limit their rate.
   */
  private final Map<Integer, SequencedMap<Unanswered, Write>> byGroup = new LinkedHashMap<>();

  public TimedOutWrites(KvService router, EngineEnvironment environment) {
    this.router = router;
    this.environment = environment;
  }

  public boolean isEmpty() {
    return keys.isEmpty();
  }

  public boolean containsAny(List<ByteString> names) {
    return !isEmpty() && names.stream().anyMatch(this::contains);
  }

  boolean contains(ByteString key) {
    return keys.containsKey(key);
  }

  Optional<ByteString> find(Predicate<ByteString> test) {
    return keys.keySet().stream().filter(test).findFirst();
  }

  /** Registers a write. Must be called before its client gets the TIMEOUT. */
  public void add(Unanswered command, Collection<ByteString> written) {
    int group = router.slots().groupOf(command.slot());
    SequencedMap<Unanswered, Write> writes = byGroup.get(group);
    if (writes == null) {
      writes = new LinkedHashMap<>();
      byGroup.put(group, writes);
      retryLater(group, writes);
    }
    Write write = writes.get(command);
    if (write == null) {
      write = new Write(environment.nanoTime());
      cancel(writes, command, write);
    }
    write.keys.addAll(written);
    written.forEach(key -> keys.merge(key, 1, Integer::sum));
  }

  /**
   * A failing group gets one request at each interval. An earlier one may be lost, so none waits.
   */
  private void retryLater(int group, SequencedMap<Unanswered, Write> writes) {
    environment.after(
        RETRY_NANOS,
        environment.loop(),
        () -> {
          if (writes.isEmpty()) {
            byGroup.remove(group);
          } else {
            retryOldest(writes);
            retryLater(group, writes);
          }
        });
  }

  private void retryOldest(SequencedMap<Unanswered, Write> writes) {
    Map.Entry<Unanswered, Write> oldest = writes.firstEntry();
    if (oldest != null && environment.nanoTime() - oldest.getValue().sentNanos >= RETRY_NANOS / 2) {
      cancel(writes, oldest.getKey(), oldest.getValue());
    }
  }

  private void cancel(SequencedMap<Unanswered, Write> writes, Unanswered command, Write write) {
    write.sentNanos = environment.nanoTime();
    writes.putLast(command, write);
    LoopFutures.thenAccept(
        router.executeStep(command.cancellation(), ClusterTimeouts.callOptions(router)),
        environment.loop(),
        answer -> {
          boolean isSettled =
              !mayRetry(answer) || environment.nanoTime() - write.sinceNanos > MAX_AGE_NANOS;
          if (isSettled && writes.remove(command) != null) {
            write.keys.forEach(
                key -> keys.computeIfPresent(key, (_, count) -> count == 1 ? null : count - 1));
            // The group works again, so the requests in flight double with each round trip.
            retryOldest(writes);
            retryOldest(writes);
          }
        });
  }

  /** Only a node of the previous release refuses for a full disk, which DEL must be able to end. */
  private static boolean mayRetry(GroupAnswer answer) {
    return answer instanceof StepAnswer step
        ? step.retryReason() != null
        : !((Failed) answer).isDiskFull();
  }
}
