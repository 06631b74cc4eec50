package dev.flotilla.raft.node;

import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.replica.PeerReport;
import dev.flotilla.raft.request.ClientCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The loop's input, in three queues: the node's own events, messages from peers, client requests.
 * Each pass takes all of the first and a bounded part of the others, so that no flood delays a
 * heartbeat by more than one pass (H26).
 *
 * <p>Messages from peers beyond the limit are dropped, as if lost. Client requests are limited
 * before they get here, by {@link ClientIngress}. The node's own events need no limit: each
 * completes work that the loop started.
 */
public final class EventQueue implements ApplyEvent.Listener {
  static final long PASS_PEER_BYTES = 8L << 20;

  static final int PASS_REQUESTS = 4_096;

  static final long PASS_REQUEST_BYTES = 4L << 20;

  private static final int MAX_ADMIN_REQUESTS = 256;

  /** A peer's batch, decoded. */
  record PeerBatch(int from, PeerReport report, List<Addressed> messages, long bytes) {}

  /**
   * @param incarnation of the sending replica; 0 when unknown
   * @param groupMillis the sending replica's group time; 0 when unknown
   */
  record Addressed(int group, Message message, long incarnation, long groupMillis) {}

  /** The input of one pass. Reused. */
  static final class Delivery {
    final ArrayList<ApplyEvent> applies = new ArrayList<>();
    final ArrayDeque<LoopEvent> events = new ArrayDeque<>();
    final ArrayList<PeerBatch> peers = new ArrayList<>();
    final ArrayList<ClientCall> calls = new ArrayList<>();

    void clear() {
      applies.clear();
      events.clear();
      peers.clear();
      calls.clear();
    }
  }

  private final long maxPeerBytes;
  private final ArrayDeque<ApplyEvent> applies = new ArrayDeque<>();
  private final ArrayDeque<LoopEvent> events = new ArrayDeque<>();
  private final ArrayDeque<PeerBatch> peers = new ArrayDeque<>();
  private final ArrayDeque<ClientCall> calls = new ArrayDeque<>();
  private long peerBytes;
  private int adminRequests;
  private boolean closed;
  private volatile Runnable wakeUp = () -> {};

  public EventQueue(long maxPeerBytes) {
    this.maxPeerBytes = maxPeerBytes;
  }

  void onEvents(Runnable action) {
    wakeUp = action;
  }

  /** Returns false when the node has stopped. */
  boolean offerCalls(List<ClientCall> offered) {
    synchronized (this) {
      if (closed) {
        return false;
      }
      calls.addAll(offered);
    }
    wakeUp.run();
    return true;
  }

  /** Whether a batch of this size fits. Called before the batch is decoded. */
  synchronized boolean hasRoomForPeer(long bytes) {
    return !closed && (peerBytes == 0 || peerBytes + bytes <= maxPeerBytes);
  }

  boolean offerPeer(PeerBatch batch) {
    synchronized (this) {
      if (!hasRoomForPeer(batch.bytes())) {
        return false;
      }
      peers.add(batch);
      peerBytes += batch.bytes();
    }
    wakeUp.run();
    return true;
  }

  @Override
  public void onEvent(ApplyEvent event) {
    onQuietEvent(event);
    wakeUp.run();
  }

  @Override
  public synchronized void onQuietEvent(ApplyEvent event) {
    applies.add(event);
  }

  void add(LoopEvent event) {
    synchronized (this) {
      events.add(event);
    }
    wakeUp.run();
  }

  /** Returns false when too many operators' requests wait, or the node has stopped. */
  boolean ask(LoopEvent request) {
    synchronized (this) {
      if (closed || adminRequests >= MAX_ADMIN_REQUESTS) {
        return false;
      }
      adminRequests++;
      events.add(request);
    }
    wakeUp.run();
    return true;
  }

  synchronized void drainInto(Delivery delivery) {
    delivery.applies.addAll(applies);
    applies.clear();
    delivery.events.addAll(events);
    events.clear();
    adminRequests = 0;
    long bytes = 0;
    while (!peers.isEmpty() && (bytes == 0 || bytes + peers.peek().bytes() <= PASS_PEER_BYTES)) {
      PeerBatch batch = peers.remove();
      bytes += batch.bytes();
      delivery.peers.add(batch);
    }
    peerBytes -= bytes;
    bytes = 0;
    while (!calls.isEmpty()
        && delivery.calls.size() < PASS_REQUESTS
        && (bytes == 0 || bytes + calls.peek().bytes() <= PASS_REQUEST_BYTES)) {
      ClientCall call = calls.remove();
      bytes += call.bytes();
      delivery.calls.add(call);
    }
  }

  synchronized boolean isEmpty() {
    return applies.isEmpty() && events.isEmpty() && peers.isEmpty() && calls.isEmpty();
  }

  /** Refuses further input from outside. Queued events stay for a last {@link #drainInto}. */
  synchronized void close() {
    closed = true;
  }
}
