package dev.flotilla.raft;

import java.util.Collections;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** A node's counters and gauges. Written by the node, read by any thread. */
public final class NodeMetrics {
  /** The time that the node's event loop has spent working. */
  public final AtomicLong busyNanos = new AtomicLong();

  /** The time during which at least one state machine was working. */
  public final AtomicLong applierBusyNanos = new AtomicLong();

  public final AtomicLong requestsReceived = new AtomicLong();

  /** Client requests refused because too many were already queued in the node. */
  public final AtomicLong requestsOverloaded = new AtomicLong();

  /** Batches of Raft messages dropped because too many were already waiting for the event loop. */
  public final AtomicLong peerBatchesDropped = new AtomicLong();

  /** Messages from peers that were malformed, misaddressed, or for a group not hosted here. */
  public final AtomicLong peerMessagesRefused = new AtomicLong();

  /** Bytes written to the write-ahead log since the process started, padding included. */
  public final AtomicLong walWrittenBytes = new AtomicLong();

  /** Whether commands are refused because the disk is nearly full. */
  public final AtomicBoolean diskFull = new AtomicBoolean();

  public final DurationStat fsync = new DurationStat();

  /** How long clients' requests waited for the event loop and for their state machine. */
  public final DurationStat clientDelay = new DurationStat();

  private final long startedNanos;
  private final SortedMap<Integer, GroupMetrics> groups = new ConcurrentSkipListMap<>();

  public NodeMetrics(long startedNanos) {
    this.startedNanos = startedNanos;
  }

  public void add(int group, GroupMetrics metrics) {
    groups.put(group, metrics);
  }

  public void remove(int group) {
    groups.remove(group);
  }

  /** Returns the metrics of the open replicas, by group id. */
  public SortedMap<Integer, GroupMetrics> groups() {
    return Collections.unmodifiableSortedMap(groups);
  }

  /** Returns the number of commands and queries that the open replicas have executed. */
  public long served() {
    return groups.values().stream()
        .mapToLong(group -> group.commandsApplied.get() + group.reads.get())
        .sum();
  }

  /** Returns the node's start time on its monotonic clock. */
  public long startedNanos() {
    return startedNanos;
  }

  public double busyRatio(long nowNanos) {
    return ratio(busyNanos, nowNanos);
  }

  public double applierBusyRatio(long nowNanos) {
    return ratio(applierBusyNanos, nowNanos);
  }

  private double ratio(AtomicLong busy, long nowNanos) {
    long uptimeNanos = nowNanos - startedNanos;
    return uptimeNanos <= 0 ? 0 : Math.min(1, (double) busy.get() / uptimeNanos);
  }
}
