package dev.flotilla.raft.replica;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.wire.MessageCodec;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Buffers the Raft messages of one event-loop iteration, in two queues: those that can be sent
 * immediately, and those that must wait until the log is durable. Messages of all groups to one
 * peer share a batch, up to the message size limit. {@linkplain Message#isPulse Pulses} are batched
 * separately, so that log entries cannot delay them.
 */
public final class PeerOutbox {
  /**
   * The size at which a batch is sent. The last append may take the batch beyond this size, but not
   * beyond the transport's message size limit.
   */
  private static final int BATCH_BYTES = 1 << 20;

  private static final int MESSAGE_OVERHEAD_BYTES = 64;

  private final Transport transport;
  private final Clock clock;
  private final DiskSpaceMonitor disk;
  private final NodeBudget budget;
  private final long startedNanos;
  private final Map<Integer, Pending> immediate = new TreeMap<>();
  private final Map<Integer, Pending> afterDurable = new TreeMap<>();
  private final Map<Integer, MessageBatch.Builder> pulses = new TreeMap<>();
  private final Set<Integer> laggingGroups = new TreeSet<>();

  private static final class Pending {
    private MessageBatch.Builder batch = MessageBatch.newBuilder();
    private long bytes;
  }

  PeerOutbox(Transport transport, Clock clock, DiskSpaceMonitor disk, NodeBudget budget) {
    this.transport = transport;
    this.clock = clock;
    this.disk = disk;
    this.budget = budget;
    this.startedNanos = clock.nanoTime();
  }

  int uptimeMillis() {
    return Math.clamp(
        TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startedNanos),
        0,
        PeerReport.MAX_UPTIME_MILLIS);
  }

  /** Queues a node-level keep-alive, which replaces the heartbeats of all idle groups. */
  public void addKeepAlive(int node) {
    if (acceptsPulses(node)) {
      pulsesTo(node).setKeepAlive(true);
    } else {
      immediate.computeIfAbsent(node, peer -> new Pending()).batch.setKeepAlive(true);
    }
  }

  void setLagging(int group, boolean lags) {
    var _ = lags ? laggingGroups.add(group) : laggingGroups.remove(group);
  }

  boolean isConnected(int node) {
    return transport.isConnected(node);
  }

  /**
   * Queues a message. {@code groupMillis} is the sender's {@link LeaderClock} reading for
   * heartbeats and vote replies, and otherwise 0.
   */
  void add(int group, Effect.Send send, long incarnation, long groupMillis) {
    Message message = send.message();
    boolean isImmediate = send.when() == Effect.SendTiming.IMMEDIATE;
    Pending pending =
        (isImmediate ? immediate : afterDurable)
            .computeIfAbsent(message.to(), peer -> new Pending());
    pending.batch.addMessages(MessageCodec.encode(group, message, incarnation, groupMillis));
    // A batch that waits for the log to be durable must not be sent early, whatever its size. Such
    // a batch holds only replies and votes, which are small.
    if (isImmediate) {
      pending.bytes += sizeOf(message);
      if (pending.bytes >= BATCH_BYTES) {
        send(message.to(), pending);
      }
    }
  }

  boolean acceptsPulses(int node) {
    return transport.acceptsPulses(node);
  }

  /** Queues a pulse. It may be a heartbeat reply, so it waits until earlier writes are durable. */
  void addPulse(int group, Message pulse, long incarnation) {
    pulsesTo(pulse.to()).addMessages(MessageCodec.encode(group, pulse, incarnation, 0));
  }

  private MessageBatch.Builder pulsesTo(int node) {
    return pulses.computeIfAbsent(node, _ -> MessageBatch.newBuilder());
  }

  public void sendImmediate() {
    immediate.forEach(this::send);
  }

  /** Sends both queues together. Call only when all writes so far are durable. */
  public void sendAll() {
    for (Map.Entry<Integer, Pending> deferred : afterDurable.entrySet()) {
      Pending pending = deferred.getValue();
      if (pending.batch.getMessagesCount() > 0) {
        Pending outgoing = immediate.computeIfAbsent(deferred.getKey(), peer -> new Pending());
        outgoing.batch.addAllMessages(pending.batch.getMessagesList());
        pending.batch = MessageBatch.newBuilder();
      }
    }
    sendImmediate();
    if (!pulses.isEmpty()) {
      pulses.forEach((peer, batch) -> transport.sendPulse(peer, buildWithNodeStatus(batch)));
      pulses.clear();
    }
  }

  private MessageBatch buildWithNodeStatus(MessageBatch.Builder batch) {
    return batch
        .setWallMillis(clock.wallMillis())
        .setUptimeMillis(uptimeMillis())
        .setBackgroundPercent(budget.reportedPercent())
        .addAllLaggingGroups(laggingGroups)
        .setDiskLow(disk.isLow(clock.nanoTime()))
        .build();
  }

  private void send(int peer, Pending pending) {
    if (pending.batch.getMessagesCount() == 0 && !pending.batch.getKeepAlive()) {
      return;
    }
    MessageBatch batch = buildWithNodeStatus(pending.batch);
    pending.batch = MessageBatch.newBuilder();
    pending.bytes = 0;
    transport.send(peer, batch);
  }

  private static long sizeOf(Message message) {
    if (!(message instanceof Message.AppendEntries append)) {
      return MESSAGE_OVERHEAD_BYTES;
    }
    long size = MESSAGE_OVERHEAD_BYTES;
    for (Entry entry : append.entries()) {
      size += entry.sizeBytes();
    }
    return size;
  }
}
