package dev.flotilla.client.meta;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangePages;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Keeps a local copy of the metadata group's keys with a prefix, by reading them once and then
 * long-polling the history, as with etcd's list and watch. Any replica can serve both steps, so
 * this works without a quorum.
 */
public final class MetaFollower implements AutoCloseable {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Timeout of the initial read. The retry then falls back to any replica. */
  private static final CallOptions INITIAL_READ =
      new CallOptions(TimeUnit.SECONDS.toNanos(1), null);

  /**
   * The timeout after which a long poll is repeated, because the polled replica may be partitioned
   * and miss changes. The timeout is short because the copy may hold the slot table: while that is
   * stale, requests for a migrated slot go to the wrong group.
   */
  private static final CallOptions LONG_POLL = new CallOptions(TimeUnit.SECONDS.toNanos(2), null);

  private final MvccService service;
  private final int group;
  private final HistoryReader history;

  private final RouterEnvironment environment;

  /** Wraps each request, to report its exceptions as failures of a background task. */
  private final PeriodicTask followTask;

  private final ByteString start;
  private final ByteString end;
  private final Consumer<MetaCopy> onCopy;
  private final Backoff backoff;

  private volatile boolean closed;
  private volatile boolean restsWhenUnused;
  private volatile boolean wasUsed;
  private final AtomicBoolean resting = new AtomicBoolean();

  // No lock needed: one request is in flight at a time, and only its callback uses these fields.
  private SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();

  /** The position in the history, whose revision is 0 if there is no copy. */
  private Cursor cursor = new Cursor(0, 0, /* upToDate= */ false);

  /** Whether the initial read may be stale. Toggled on each retry, in case there is no leader. */
  private boolean anyReplica;

  MetaFollower(
      MvccService service,
      int group,
      RouterEnvironment environment,
      ByteString prefix,
      Consumer<MetaCopy> onCopy) {
    this.service = service;
    this.group = group;
    this.history = new HistoryReader(service, group, CallOptions.DEFAULT);
    this.environment = environment;
    this.followTask = environment.task("meta-follower");
    this.start = KeyInterval.firstOf(prefix);
    this.end = KeyInterval.afterPrefix(prefix);
    this.onCopy = onCopy;
    this.backoff = new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS, environment.random());
  }

  void begin() {
    if (cursor.next() == 0) {
      RangePages pages =
          new RangePages(RangeRequest.newBuilder().setKey(start).setRangeEnd(end).build());
      readAll(pages, pages.first());
    } else {
      readHistory();
    }
  }

  private void readAll(RangePages pages, RangeRequest page) {
    Query query = Query.newBuilder().setRange(page).build();
    Consistency consistency = anyReplica ? Consistency.STALE : Consistency.LINEARIZABLE;
    // The minimum log index keeps the copy from going back in time.
    MvccRequest read =
        new MvccRequest.Read(
            group, query, consistency, anyReplica ? cursor.index() : 0, /* large= */ true);
    send(
        () -> service.execute(read, INITIAL_READ),
        answer -> {
          // A newly created replica has no state yet.
          if (answer instanceof MvccAnswer.Read found
              && found.result().getStatus() == Status.STATUS_OK
              && found.index() > 0) {
            onPage(pages, page, found);
          } else {
            retry();
          }
        });
  }

  private void onPage(RangePages pages, RangeRequest page, MvccAnswer.Read answer) {
    backoff.reset();
    QueryResult result = answer.result();
    cursor = new Cursor(0, Math.max(cursor.index(), answer.index()), /* upToDate= */ false);
    Optional<RangeRequest> nextPage = pages.add(result.getRange());
    if (nextPage.isPresent()) {
      readAll(pages, nextPage.get());
      return;
    }
    entries = new TreeMap<>();
    for (KeyValue kv : pages.response().getKvsList()) {
      entries.put(kv.getKey().toStringUtf8(), MetaStore.entry(kv));
    }
    cursor = cursor.at(1 + (page.getRevision() > 0 ? page.getRevision() : result.getRevision()));
    publish();
    readHistory();
  }

  private void readHistory() {
    long startNanos = environment.ticker().nanoTime();
    send(
        () ->
            history.next(cursor, KeyInterval.of(start, end), /* withPrevious= */ false, LONG_POLL),
        result -> {
          switch (result) {
            case HistoryReader.Batch batch -> {
              backoff.reset();
              batch.events().forEach(this::apply);
              cursor = batch.cursor();
              if (!batch.events().isEmpty()) {
                publish();
                readHistory();
              } else {
                restOrReadHistory();
              }
            }
            case HistoryReader.Compacted compacted -> {
              cursor = compacted.oldest().at(0); // reread all keys
              retry();
            }
            case HistoryReader.Unanswered unused -> {
              if (environment.ticker().nanoTime() - startNanos >= MAX_PAUSE_NANOS) {
                readHistory(); // the poll timed out; a pause would only delay the next change
              } else {
                retry();
              }
            }
          }
        });
  }

  /**
   * Lets the copy lag by a poll's timeout while {@link #onUse} is not called. Every entry of the
   * metadata group ends a poll, so idle programs would otherwise keep its nodes busy.
   */
  public void restWhenUnused() {
    restsWhenUnused = true;
  }

  /** Notes that the copy is needed, and ends a rest. */
  public void onUse() {
    if (!wasUsed) {
      wasUsed = true;
      endRest();
    }
  }

  private void restOrReadHistory() {
    if (!restsWhenUnused || wasUsed) {
      wasUsed = false;
      readHistory();
      return;
    }
    cursor = cursor.at(cursor.next()); // There will be new entries, so a poll would be wasted.
    resting.set(true);
    environment.timer().after(LONG_POLL.timeoutNanos(), this::endRest);
  }

  private void endRest() {
    if (resting.compareAndSet(true, false)) {
      environment.timer().after(0, this::readHistory);
    }
  }

  private void apply(Event event) {
    KeyValue kv = event.getKv();
    String key = kv.getKey().toStringUtf8();
    if (event.getType() == EventType.DELETE) {
      entries.remove(key);
    } else {
      entries.put(key, MetaStore.entry(kv));
    }
  }

  private void publish() {
    onCopy.accept(new MetaCopy(cursor.next() - 1, entries));
  }

  private <A> void send(Supplier<CompletableFuture<A>> request, Consumer<A> onResponse) {
    if (closed) {
      return;
    }
    var unused =
        followTask
            .start(() ->
                request
                    .get()
                    .thenAccept(answer -> {
                      if (!closed) {
                        onResponse.accept(answer);
                      }
                    }))
            .exceptionally(failure -> {
              // The exception may have kept an update from reaching onCopy. Further polls would
              // call onCopy only at the next change, which may never come, so reread and publish
              // all keys.
              cursor = cursor.at(0);
              retry();
              return null;
            });
  }

  private void retry() {
    anyReplica = !anyReplica;
    environment.timer().after(backoff.nextNanos(), this::begin);
  }

  /** Stops following. The callback may still be called once. */
  @Override
  public void close() {
    closed = true;
    followTask.close();
  }
}
