package dev.flotilla.server.node;

import dev.flotilla.control.move.MoveListener;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.raft.DurationStat;
import java.util.concurrent.atomic.LongAdder;

/** Metrics for the moves that a node has coordinated as {@code meta}'s leader. Thread-safe. */
final class MoveMeters implements MoveListener {
  private final LongAdder completed = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder slots = new LongAdder();
  private final LongAdder bytes = new LongAdder();

  /** The durations for which migrating slots were frozen, that is, unavailable to clients. */
  private final DurationStat pauses = new DurationStat();

  @Override
  public void onCompleted(Move move) {
    completed.increment();
    slots.add(move.getSlotsCount());
    bytes.add(move.getBytes());
  }

  @Override
  public void onFailed(Move move) {
    failed.increment();
  }

  @Override
  public void onPauseEnded(long nanos) {
    pauses.record(nanos);
  }

  void addTo(MetricsPage page) {
    page.counter("move_completed", "Slot migrations completed.", completed);
    page.counter("move_failed", "Failed attempts to migrate slots; they are retried.", failed);
    page.counter("move_slots", "Slots that have moved.", slots);
    page.counter("move_bytes", "Bytes of keys and values in the slots that have moved.", bytes);
    page.timer("move_pause", "Time for which slots were frozen during a migration.", pauses);
  }
}
