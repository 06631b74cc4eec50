package dev.flotilla.raft.request;

import dev.flotilla.raft.fsm.QueryTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The queries that are waiting for a quorum to confirm the leader (ReadIndex), by read id. */
public final class PendingReads {
  private static final Batch NONE = new Batch(List.of(), QueryTime.at(0));

  /** Queries that are answered together, at one time of the group's clock. */
  public record Batch(List<ClientCall> calls, QueryTime time) {}

  private final Map<Long, Batch> waiting = new LinkedHashMap<>();

  /** A lower bound on the deadlines of the waiting queries. */
  private long nextDeadlineNanos = Long.MAX_VALUE;

  public void add(long readId, List<ClientCall> calls, QueryTime time) {
    waiting.put(readId, new Batch(calls, time));
    for (ClientCall call : calls) {
      nextDeadlineNanos = Math.min(nextDeadlineNanos, call.deadlineNanos());
    }
  }

  /** Removes and returns a batch, or returns an empty batch if it was already removed. */
  public Batch take(long readId) {
    Batch batch = waiting.remove(readId);
    return batch == null ? NONE : batch;
  }

  public List<ClientCall> takeAll() {
    List<ClientCall> all = new ArrayList<>();
    waiting.values().forEach(batch -> all.addAll(batch.calls()));
    waiting.clear();
    return all;
  }

  public long nextDeadlineNanos() {
    return nextDeadlineNanos;
  }

  /** Passes timed-out queries to {@code expired}, and removes batches that become empty. */
  public void expire(long nowNanos, Consumer<ClientCall> expired) {
    if (nowNanos < nextDeadlineNanos) {
      return;
    }
    nextDeadlineNanos = Long.MAX_VALUE;
    waiting
        .values()
        .removeIf(batch -> {
          long nextNanos = ClientCall.expire(batch.calls(), nowNanos, expired);
          nextDeadlineNanos = Math.min(nextDeadlineNanos, nextNanos);
          return nextNanos == Long.MAX_VALUE;
        });
  }

  public boolean isEmpty() {
    return waiting.isEmpty();
  }
}
