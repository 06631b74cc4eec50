package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.waiting.OnDemandWatch;
import dev.flotilla.redis.waiting.Watches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Watches the {@linkplain MessageLog logs} of either PUBLISH or SPUBLISH, and delivers their
 * messages to this balancer's subscribers. A head's revision serves as its log's position.
 */
final class MessageFeed implements OnDemandWatch.Listener, MessageDelivery.Positions {
  private record Waiter(List<ByteString> heads, OneShotCallback callback) {
    boolean isDone() {
      return callback.isDone();
    }
  }

  private final KvService router;

  private final TaskLoop loop;
  private final Subscriptions subscriptions;
  private final boolean isSharded;

  /** The watch on the logs' keys. */
  private final OnDemandWatch watch;

  private final MessageDelivery delivery;

  /** The callers of {@link #catchUp} that are waiting for the next read of the heads. */
  private List<Waiter> queued = new ArrayList<>();

  /** The callers that share the read in flight, or wait for the watch to reach its revisions. */
  private List<Waiter> active = List.of();

  private boolean reading;

  /** The head revisions that the last read returned and that the watch has not reached yet. */
  private final Map<ByteString, Long> targetRevisions = new HashMap<>();

  /** The revision of each head up to which messages have been delivered or can be skipped. */
  private final Map<ByteString, Long> delivered = new HashMap<>();

  /** The callers of {@link #whenLive}. */
  private List<OneShotCallback> awaitingLive = new ArrayList<>();

  /** The callers of {@link #awaitMarker}, by token. */
  private final Map<ByteString, OneShotCallback> markers = new LinkedHashMap<>();

  MessageFeed(
      KvService router,
      Watches watches,
      TaskLoop loop,
      Subscriptions subscriptions,
      MessageDelivery.TextReader texts,
      MemoryPool memory,
      boolean isSharded) {
    this.isSharded = isSharded;
    this.router = router;
    this.loop = loop;
    this.subscriptions = subscriptions;
    this.delivery = new MessageDelivery(subscriptions, texts, this, memory, isSharded);
    this.watch =
        new OnDemandWatch(
            watches,
            loop,
            isSharded ? MessageLog.SHARDED_KEYS : MessageLog.KEYS,
            EventFilter.NONE,
            this);
  }

  /** Completes the callback with true once every later message is certain to be delivered. */
  void whenLive(OneShotCallback done) {
    awaitingLive.add(done);
    watch.ensureOpen();
    if (watch.isLive()) {
      onLive();
    }
  }

  /**
   * Completes the callback with true between the messages before and after a marker that is about
   * to be written, or with false if that may be missed. The caller may complete it earlier.
   */
  void awaitMarker(ByteString token, OneShotCallback done) {
    markers.values().removeIf(OneShotCallback::isDone);
    if (watch.isLive()) {
      markers.put(token, done);
    } else {
      done.complete(/* success= */ false);
    }
  }

  /**
   * Serves subscriptions below level 9, which write no marker. Completes the callback on the event
   * loop: with true once all previously acknowledged messages of the topics have been delivered and
   * all later ones are certain to be, or with false if the cluster does not respond. The caller may
   * complete the callback earlier.
   */
  void catchUp(List<Topic> topics, OneShotCallback done) {
    queued.add(new Waiter(topics.stream().map(Topic::head).distinct().toList(), done));
    watch.ensureOpen();
    advance();
  }

  private void advance() {
    if (reading || !watch.isLive()) {
      return;
    }
    targetRevisions
        .entrySet()
        .removeIf(target -> deliveredRevision(target.getKey()) >= target.getValue());
    if (targetRevisions.isEmpty()) {
      finish(/* caughtUp= */ true);
    }
    if (!reading && !queued.isEmpty() && active.stream().allMatch(Waiter::isDone)) {
      active = queued;
      queued = new ArrayList<>();
      readHeads();
    }
  }

  private long deliveredRevision(ByteString head) {
    return delivered.getOrDefault(head, 0L);
  }

  private static Command revisionRead(ByteString head) {
    Read.Builder read = Read.newBuilder().setKey(head).setAnyType(true).setOmitValue(true);
    return Command.newBuilder().setRead(read).build();
  }

  private void readHeads() {
    reading = true;
    targetRevisions.clear();
    List<ByteString> heads =
        active.stream().flatMap(caller -> caller.heads.stream()).distinct().toList();
    List<Command> reads = heads.stream().map(MessageFeed::revisionRead).toList();
    loop.whenDone(
        // The read is atomic only within each group.
        router.execute(KvRequest.Txn.perGroupRead(reads, null), CallOptions.DEFAULT),
        (answer, _) -> {
          reading = false;
          if (answer instanceof KvAnswer.Committed read) {
            for (int i = 0; i < heads.size(); i++) {
              // If the log has no subscribers, count its messages so far as delivered. The watch
              // may have started after the last of them, and would then never report this revision.
              (subscriptions.listensTo(heads.get(i)) ? targetRevisions : delivered)
                  .merge(heads.get(i), read.results().get(i).getRevision(), Math::max);
            }
          } else {
            finish(/* caughtUp= */ false);
          }
          advance();
        });
  }

  private void finish(boolean caughtUp) {
    List<Waiter> finished = active;
    active = List.of();
    finished.forEach(caller -> caller.callback.complete(caughtUp));
  }

  @Override
  public boolean needsWatch() {
    markers.values().removeIf(OneShotCallback::isDone);
    return !subscriptions.isEmpty(isSharded)
        || !awaitingLive.isEmpty()
        || !markers.isEmpty()
        || !queued.isEmpty()
        || !active.isEmpty();
  }

  @Override
  public void onLive() {
    List<OneShotCallback> callbacks = awaitingLive;
    awaitingLive = new ArrayList<>();
    callbacks.forEach(done -> done.complete(/* success= */ true));
    advance();
  }

  @Override
  public void onEvents(List<Event> events) {
    MessageLog.read(events).forEach(delivery::add);
    delivery.deliver();
  }

  @Override
  public boolean isDelivered(MessageLog.Entry entry) {
    return entry.revision() <= deliveredRevision(entry.head());
  }

  @Override
  public void onDelivered(MessageLog.Entry entry) {
    delivered.merge(entry.head(), entry.revision(), Math::max);
    OneShotCallback marker = entry.token().isEmpty() ? null : markers.remove(entry.token());
    if (marker != null) {
      subscriptions.flush(); // the earlier messages precede the confirmations
      marker.complete(/* success= */ true);
    }
  }

  @Override
  public void onDropped() {
    List<OneShotCallback> missed = List.copyOf(markers.values());
    markers.clear();
    missed.forEach(marker -> marker.complete(/* success= */ false));
  }

  @Override
  public void onPause() {
    advance();
  }

  @Override
  public void onInterrupted() {
    delivery.disconnectAll();
    // Read the heads again for these callers. The watch may restart after the revisions that they
    // wait for, and would then never report those revisions.
    queued.addAll(active);
    active = List.of();
  }

  @Override
  public void onTickWhileInterrupted() {
    queued.removeIf(Waiter::isDone);
    awaitingLive.removeIf(OneShotCallback::isDone);
  }
}
