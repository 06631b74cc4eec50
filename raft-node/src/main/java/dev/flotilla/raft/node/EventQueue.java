package dev.flotilla.raft.node;

import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import dev.flotilla.raft.replica.PeerReport;
import dev.flotilla.raft.request.ClientCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The input of the node's event loop, of three kinds: internal events, messages from peers, and
 * client requests. Each pass (loop iteration) takes all internal events and a bounded part of the
 * others, so that no flood delays a heartbeat by more than one pass (hazard H26 in
 * docs/internals/hazards.md).
 *
 * <p>Messages from peers are dropped, as if lost, if more than {@code maxPeerBytes} would be queued
 * or memory is short. Client requests are limited before they get here, by {@link ClientIngress}.
 * Internal events need no limit: each completes work that the loop started.
 */
public final class EventQueue implements ApplyEvent.Listener {
  static final long MAX_PEER_BYTES_PER_PASS = 8L << 20;

  static final int MAX_REQUESTS_PER_PASS = 4_096;

  static final long MAX_REQUEST_BYTES_PER_PASS = 4L << 20;

  private static final int MAX_ADMIN_REQUESTS = 256;

  /** A decoded batch of messages from a peer, with the status that is piggybacked on it. */
  record PeerBatch(int from, PeerReport report, List<GroupMessage> messages, long bytes) {}

  /**
   * A Raft message for one group, with the sender's incarnation and its reading of the group's
   * clock, each 0 if unknown.
   */
  record GroupMessage(int group, Message message, long incarnation, long groupMillis) {}

  /** A reusable holder for the input of one pass. */
  static final class PassInput {
    final ArrayList<ApplyEvent> applyEvents = new ArrayList<>();
    final ArrayDeque<LoopEvent> events = new ArrayDeque<>();
    final ArrayList<PeerBatch> peers = new ArrayList<>();
    final ArrayList<ClientCall> calls = new ArrayList<>();

    void clear() {
      applyEvents.clear();
      events.clear();
      peers.clear();
      calls.clear();
    }
  }

  private final long maxPeerBytes;
  private final NodeMemory memory;
  private final ArrayDeque<ApplyEvent> applyEvents = new ArrayDeque<>();
  private final ArrayDeque<LoopEvent> events = new ArrayDeque<>();
  private final ArrayDeque<PeerBatch> peers = new ArrayDeque<>();
  private final ArrayDeque<ClientCall> calls = new ArrayDeque<>();
  private long peerBytes;
  private int adminRequests;
  private boolean closed;
  private volatile Runnable wakeUp = () -> {};

  public EventQueue(long maxPeerBytes) {
    this(maxPeerBytes, NodeMemory.unlimited());
  }

  EventQueue(long maxPeerBytes, NodeMemory memory) {
    this.memory = memory;
    this.maxPeerBytes = maxPeerBytes;
  }

  void setWakeUp(Runnable action) {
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

  /** Returns whether a batch of this size fits. Called before the batch is decoded. */
  synchronized boolean hasCapacityForPeer(long bytes) {
    return !closed && (peerBytes == 0 || peerBytes + bytes <= maxPeerBytes);
  }

  boolean offerPeer(PeerBatch batch) {
    synchronized (this) {
      if (!hasCapacityForPeer(batch.bytes())
          || !memory.tryReserve(Account.PEERS_IN, batch.bytes())) {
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

  /** Queues an event without waking the event loop. */
  @Override
  public synchronized void onQuietEvent(ApplyEvent event) {
    applyEvents.add(event);
  }

  void add(LoopEvent event) {
    synchronized (this) {
      events.add(event);
    }
    wakeUp.run();
  }

  /** Queues an admin request. Returns false if too many are waiting or the node has stopped. */
  boolean offerAdmin(LoopEvent request) {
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

  synchronized void drainInto(PassInput input) {
    input.applyEvents.addAll(applyEvents);
    applyEvents.clear();
    input.events.addAll(events);
    events.clear();
    adminRequests = 0;
    long bytes = 0;
    while (!peers.isEmpty()
        && (bytes == 0 || bytes + peers.peek().bytes() <= MAX_PEER_BYTES_PER_PASS)) {
      PeerBatch batch = peers.remove();
      bytes += batch.bytes();
      input.peers.add(batch);
    }
    peerBytes -= bytes;
    memory.release(Account.PEERS_IN, bytes);
    bytes = 0;
    while (!calls.isEmpty()
        && input.calls.size() < MAX_REQUESTS_PER_PASS
        && (bytes == 0 || bytes + calls.peek().bytes() <= MAX_REQUEST_BYTES_PER_PASS)) {
      ClientCall call = calls.remove();
      bytes += call.bytes();
      input.calls.add(call);
    }
  }

  synchronized boolean isEmpty() {
    return applyEvents.isEmpty() && events.isEmpty() && peers.isEmpty() && calls.isEmpty();
  }

  /** Refuses further input from outside. Queued events stay for a last {@link #drainInto}. */
  synchronized void close() {
    closed = true;
  }
}
