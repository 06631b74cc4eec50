package dev.flotilla.raft.snapshot;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.proto.raft.v1.SnapshotOffer;
import dev.flotilla.proto.raft.v1.SnapshotProgress;
import dev.flotilla.proto.raft.v1.SnapshotStatus;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all snapshot transfers of one node, in both directions. A transfer is windowed, resumable
 * and rate-limited, and is ended and reported if it makes no progress. All disk access happens in
 * bounded steps in {@link #pass}, on one worker thread. The other methods only enqueue work.
 */
public final class SnapshotExchange {
  private static final Logger log = LoggerFactory.getLogger(SnapshotExchange.class);

  static final long CHECKSUM_STEP_BYTES = 4L << 20;

  private static final int MAX_INBOX_MESSAGES = 4_096;
  private static final long MAX_INBOX_BYTES = 32L << 20;

  /**
   * The settings of snapshot transfers.
   *
   * @param chunkBytes maximum file bytes in one message
   * @param windowChunks maximum chunks in flight per transfer
   * @param bytesPerSecond limit over all outgoing transfers, or 0 for no limit
   * @param stallNanos a transfer without progress for this long is ended
   */
  public record Options(int chunkBytes, int windowChunks, long bytesPerSecond, long stallNanos) {
    public static final Options DEFAULT =
        new Options(
            /* chunkBytes= */ 256 << 10,
            /* windowChunks= */ 8,
            /* bytesPerSecond= */ 64L << 20,
            /* stallNanos= */ 10_000_000_000L);

    public Options {
      if (chunkBytes < 1 || chunkBytes > 4 << 20 || windowChunks < 1 || windowChunks > 1_024) {
        throw new IllegalArgumentException(
            "%d chunks of %d bytes in flight".formatted(windowChunks, chunkBytes));
      }
      if (bytesPerSecond < 0 || stallNanos < 1) {
        throw new IllegalArgumentException("rate and stall must not be negative");
      }
    }
  }

  /** Receives the results of transfers. Called from {@link #pass}; must not block. */
  public interface Listener {
    /**
     * Reports that a complete, verified and durable snapshot is in the group's store. It may be
     * newer than the offered one. The call is repeated when the sender missed the reply.
     */
    void onReceived(int group, int from, long term, SnapshotMeta base);

    /**
     * Reports the end of an outgoing transfer. After success, {@code index} is that of the peer's
     * newest snapshot: the one sent or a newer one.
     */
    void onSent(int group, int peer, boolean success, long index);
  }

  private record InboundMessage(int from, BulkMessage message) {}

  private record Route(int group, int peer) implements Comparable<Route> {
    private static final Comparator<Route> ORDER =
        Comparator.comparingInt(Route::group).thenComparingInt(Route::peer);

    @Override
    public int compareTo(Route other) {
      return ORDER.compare(this, other);
    }
  }

  private final int self;
  private final Clock clock;
  private final NodeMemory memory;
  private final Listener listener;
  private final TransferContext context;
  private final Map<Integer, SnapshotStore> stores = new ConcurrentHashMap<>();

  /** The leader that this node's replica of each group follows, or 0 if there is none. */
  private final Map<Integer, Integer> leaders = new ConcurrentHashMap<>();

  // The input for the next pass, guarded by inbox. The other collections are bounded, because they
  // hold one entry per peer or group.
  private final ArrayDeque<InboundMessage> inbox = new ArrayDeque<>();
  private long inboxBytes;
  private final TreeMap<Route, OutgoingTransfer> requested = new TreeMap<>();
  private final TreeSet<Integer> disconnected = new TreeSet<>();

  private final AtomicLong droppedMessages = new AtomicLong();
  private volatile Runnable wakeUp = () -> {};

  // Confined to the worker thread. Sorted, so that simulations are reproducible.
  private final TreeMap<Route, OutgoingTransfer> outgoing = new TreeMap<>();
  private final TreeMap<Integer, IncomingTransfer> incoming = new TreeMap<>();

  /**
   * The snapshot directory of each group that this process last verified, so that a repeated offer
   * is acknowledged without checksumming the files again.
   */
  private final Map<Integer, String> knownIntact = new HashMap<>();

  public SnapshotExchange(
      int self,
      Disk disk,
      Clock clock,
      Transport transport,
      Options options,
      NodeBudget backgroundBudget,
      NodeMemory memory,
      Listener listener) {
    this.memory = memory;
    this.self = self;
    this.clock = clock;
    this.listener = listener;
    long burst = Math.max(options.chunkBytes, options.bytesPerSecond / 8);
    TokenBucket bucket = new TokenBucket(options.bytesPerSecond, burst, clock.nanoTime());
    // Transfer numbers must not repeat after a restart, because old messages may still arrive.
    AtomicLong lastTransfer = new AtomicLong(clock.wallMillis() << 16);
    this.context =
        new TransferContext(
            self,
            disk,
            transport,
            bucket,
            backgroundBudget,
            options,
            lastTransfer::incrementAndGet);
  }

  public void register(int group, SnapshotStore store) {
    stores.put(group, store);
  }

  /**
   * Cancels the group's transfers without notifying the listener, and removes the group. Must be
   * called on the worker thread.
   */
  public void unregister(int group) {
    takeRequests(clock.nanoTime());
    Map<Route, OutgoingTransfer> sending =
        outgoing.subMap(new Route(group, Integer.MIN_VALUE), new Route(group, Integer.MAX_VALUE));
    sending.values().forEach(OutgoingTransfer::close);
    sending.clear();
    IncomingTransfer receiving = incoming.remove(group);
    if (receiving != null) {
      receiving.close();
    }
    stores.remove(group);
    leaders.remove(group);
    knownIntact.remove(group);
  }

  public SnapshotStore store(int group) {
    SnapshotStore store = stores.get(group);
    if (store == null) {
      throw new IllegalArgumentException("group " + group + " is not registered");
    }
    return store;
  }

  /**
   * Accepts the group's snapshots only from this leader, or none if it is 0. Other senders could
   * fill the disk or store a bogus snapshot that looks newer than the valid ones. Thread-safe.
   */
  public void acceptOnlyFrom(int group, int leader) {
    leaders.put(group, leader);
  }

  /**
   * Starts sending a stored snapshot to a peer, replacing any transfer to it in progress. The
   * snapshot is not pruned before the transfer ends. Thread-safe.
   */
  public void send(int group, int peer, long term, SnapshotStore.StoredSnapshot snapshot) {
    OutgoingTransfer transfer =
        new OutgoingTransfer(context, store(group), peer, term, snapshot, clock.nanoTime());
    OutgoingTransfer replaced;
    synchronized (inbox) {
      replaced = requested.put(new Route(group, peer), transfer);
    }
    if (replaced != null) {
      replaced.close();
    }
    wakeUp.run();
  }

  /** Receives a message from the bulk stream, or drops it if the inbox is full. Thread-safe. */
  public void onBulk(int from, BulkMessage message) {
    int size = message.getSerializedSize();
    synchronized (inbox) {
      if (inbox.size() >= MAX_INBOX_MESSAGES
          || inboxBytes + size > MAX_INBOX_BYTES
          || !memory.tryReserve(Account.SNAPSHOTS, size)) {
        droppedMessages.incrementAndGet();
        return;
      }
      inboxBytes += size;
      inbox.add(new InboundMessage(from, message));
    }
    wakeUp.run();
  }

  public long droppedMessages() {
    return droppedMessages.get();
  }

  /**
   * Records that the messages in flight to a peer are lost. Transfers resume when the peer
   * reconnects. Thread-safe.
   */
  public void onPeerDisconnected(int peer) {
    synchronized (inbox) {
      disconnected.add(peer);
    }
    wakeUp.run();
  }

  /** Sets the callback that wakes the worker thread when work is enqueued. */
  public void onWork(Runnable wakeUp) {
    this.wakeUp = wakeUp;
  }

  /**
   * Does the work that is due; returns the nanoseconds until the next call is due.
   *
   * @throws java.io.UncheckedIOException when the disk fails for another reason than being full
   */
  public long pass() {
    long now = clock.nanoTime();
    takeRequests(now);
    for (InboundMessage inbound = poll(); inbound != null; inbound = poll()) {
      handle(inbound.from, inbound.message, now);
    }
    long wait = Long.MAX_VALUE;
    for (Map.Entry<Integer, IncomingTransfer> each : List.copyOf(incoming.entrySet())) {
      wait = Math.min(wait, each.getValue().step(now));
      finishIfDone(each.getKey(), each.getValue());
    }
    for (Map.Entry<Route, OutgoingTransfer> each : List.copyOf(outgoing.entrySet())) {
      wait = Math.min(wait, each.getValue().step(now));
      finishIfDone(each.getKey(), each.getValue());
    }
    return wait;
  }

  private void takeRequests(long now) {
    Set<Integer> lostPeers;
    TreeMap<Route, OutgoingTransfer> started;
    synchronized (inbox) {
      lostPeers = new TreeSet<>(disconnected);
      started = new TreeMap<>(requested);
      disconnected.clear();
      requested.clear();
    }
    outgoing.forEach((route, transfer) -> {
      if (lostPeers.contains(route.peer)) {
        transfer.onDisconnected(now);
      }
    });
    started.forEach(this::begin);
  }

  private void begin(Route route, OutgoingTransfer transfer) {

    OutgoingTransfer replaced = outgoing.put(route, transfer);
    if (replaced != null) {
      replaced.close();
    }
  }

  private @Nullable InboundMessage poll() {
    synchronized (inbox) {
      InboundMessage inbound = inbox.poll();
      if (inbound != null) {
        inboxBytes -= inbound.message.getSerializedSize();
        memory.release(Account.SNAPSHOTS, inbound.message.getSerializedSize());
      }
      return inbound;
    }
  }

  private void handle(int from, BulkMessage message, long now) {
    if (message.getFrom() != from || message.getTo() != self) {
      return; // misaddressed
    }
    switch (message.getBodyCase()) {
      case OFFER -> onOffer(from, message, now);
      case CHUNK -> {
        IncomingTransfer transfer = incoming.get(message.getGroup());
        if (transfer != null) {
          transfer.onChunk(from, message.getChunk(), now);
          finishIfDone(message.getGroup(), transfer);
        }
      }
      case PROGRESS -> {
        OutgoingTransfer transfer = outgoing.get(new Route(message.getGroup(), from));
        if (transfer != null) {
          transfer.onProgress(message.getProgress(), now);
        }
      }
      case BODY_NOT_SET -> {} // sent by a later version
    }
  }

  private void onOffer(int from, BulkMessage message, long now) {
    int group = message.getGroup();
    SnapshotOffer offer = message.getOffer();
    SnapshotManifest manifest = offer.getManifest();
    SnapshotStore store = stores.get(group);
    if (store == null) {
      refuse(from, message, "node " + self + " does not host group " + group);
      return;
    }
    Optional<String> error = ManifestFile.validationError(manifest, group);
    if (error.isPresent()) {
      refuse(from, message, error.get());
      return;
    }
    if (leaders.getOrDefault(group, from) != from) {
      return; // not our leader; a real leader will retry
    }
    IncomingTransfer current = incoming.get(group);
    if (current != null && !current.manifest().equals(manifest)) {
      boolean outdated =
          message.getTerm() < current.term()
              || (message.getTerm() == current.term()
                  && manifest.getIndex() < current.manifest().getIndex());
      if (outdated) {
        return; // from an old leader, or delayed: the current transfer continues
      }
      current.close();
      incoming.remove(group);
      current = null;
    }
    if (current != null) {
      current.onOffer(from, message.getTerm(), offer.getTransfer(), now);
      return;
    }
    log.info(
        "group {}: snapshot at index {} of {} bytes offered by node {}, term {}",
        group,
        manifest.getIndex(),
        ManifestFile.totalBytes(manifest),
        from,
        message.getTerm());
    IncomingTransfer started = new IncomingTransfer(context, store, manifest, now);
    incoming.put(group, started);
    started.onOffer(from, message.getTerm(), offer.getTransfer(), now);
    started.begin(isKnownIntact(store));
    finishIfDone(group, started);
  }

  private boolean isKnownIntact(SnapshotStore store) {
    String intact = knownIntact.get(store.group());
    return store.latest().map(s -> s.directory().equals(intact)).orElse(false);
  }

  private void refuse(int to, BulkMessage offer, String reason) {
    log.warn("group {}: snapshot of node {} refused: {}", offer.getGroup(), to, reason);
    context.report(
        offer.getGroup(),
        to,
        offer.getTerm(),
        SnapshotProgress.newBuilder()
            .setTransfer(offer.getOffer().getTransfer())
            .setStatus(SnapshotStatus.SNAPSHOT_STATUS_REFUSED)
            .setReason(reason)
            .setSequence(1));
  }

  /**
   * Removes an ended transfer and reports its result: to the replica first, then to the sender. A
   * snapshot must not be acknowledged before it is durable (H42 in docs/internals/hazards.md).
   */
  private void finishIfDone(int group, IncomingTransfer transfer) {
    if (!transfer.isDone() || !incoming.remove(group, transfer)) {
      return;
    }
    transfer.close();
    Optional<StoredSnapshot> stored = transfer.result();
    if (stored.isPresent()) {
      knownIntact.put(group, stored.get().directory());
      listener.onReceived(group, transfer.from(), transfer.term(), stored.get().base());
      transfer.reportComplete(stored.get());
    }
  }

  private void finishIfDone(Route route, OutgoingTransfer transfer) {
    if (!transfer.isDone() || !outgoing.remove(route, transfer)) {
      return;
    }
    transfer.close();
    if (transfer.succeeded()) {
      log.info(
          "group {}: snapshot sent to node {}, which holds everything up to index {}",
          route.group,
          route.peer,
          transfer.reachedIndex());
    } else {
      log.warn(
          "group {}: snapshot not sent to node {}: {}",
          route.group,
          route.peer,
          transfer.failure());
    }
    listener.onSent(route.group, route.peer, transfer.succeeded(), transfer.reachedIndex());
  }
}
