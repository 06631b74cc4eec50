package dev.flotilla.client.meta;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.client.routing.MvccService;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.net.Backoff;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.range.RangePages;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a local copy of the keys with a prefix: reads them once, then applies changes from the
 * history. Any replica can serve both, so this works without a quorum.
 */
public final class MetaFollower implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MetaFollower.class);
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Timeout of the initial read. The retry then falls back to any replica. */
  private static final CallOptions INITIAL_READ =
      new CallOptions(TimeUnit.SECONDS.toNanos(1), null);

  /** After this timeout the poll is repeated, because the replica may be partitioned. */
  private static final CallOptions LONG_POLL = new CallOptions(TimeUnit.SECONDS.toNanos(5), null);

  /** A cheap query that returns the replica's index and revision. */
  private static final Query REVISION_QUERY =
      Query.newBuilder()
          .setRange(
              RangeRequest.newBuilder().setKey(KeyInterval.UNBOUNDED).setCountOnly(true).build())
          .build();

  private final MvccService service;
  private final int group;
  private final RouterEnvironment environment;
  private final ByteString start;
  private final ByteString end;
  private final Consumer<MetaCopy> onCopy;
  private final Backoff backoff;

  private volatile boolean closed;

  // No lock needed: one request is in flight at a time, and only its callback uses these fields.
  private SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();

  /** The first revision that the copy does not have; 0 = there is no copy. */
  private long next;

  /** Highest log index read so far. A replica must apply it before answering. */
  private long index;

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
    this.environment = environment;
    this.start = KeyInterval.firstOf(prefix);
    this.end = KeyInterval.afterPrefix(prefix);
    this.onCopy = onCopy;
    this.backoff = new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS, environment.random());
  }

  void begin() {
    if (next == 0) {
      RangePages pages =
          new RangePages(RangeRequest.newBuilder().setKey(start).setRangeEnd(end).build());
      readAll(pages, pages.first());
    } else {
      readHistory(0);
    }
  }

  private void readAll(RangePages pages, RangeRequest page) {
    Query query = Query.newBuilder().setRange(page).build();
    Consistency consistency = anyReplica ? Consistency.STALE : Consistency.LINEARIZABLE;
    send(
        new MvccRequest.Read(group, query, consistency, anyReplica ? index : 0, true),
        INITIAL_READ,
        answer -> {
          QueryResult result = answer.result();
          if (result.getStatus() != Status.STATUS_OK || answer.index() == 0) {
            retry(); // a newly created replica has no state yet
            return;
          }
          index = Math.max(index, answer.index());
          Optional<RangeRequest> rest = pages.add(result.getRange());
          if (rest.isPresent()) {
            readAll(pages, rest.get());
            return;
          }
          entries = new TreeMap<>();
          for (KeyValue kv : pages.response().getKvsList()) {
            entries.put(kv.getKey().toStringUtf8(), MetaStore.entry(kv));
          }
          next = 1 + (page.getRevision() > 0 ? page.getRevision() : result.getRevision());
          publish();
          readHistory(0);
        });
  }

  private void readHistory(int offset) {
    ReadEvents events =
        ReadEvents.newBuilder()
            .setRevision(next)
            .setOffset(offset)
            .setKey(start)
            .setRangeEnd(end)
            .build();
    Query query = Query.newBuilder().setEvents(events).build();
    send(
        new MvccRequest.Read(group, query, Consistency.STALE, index, true),
        CallOptions.DEFAULT,
        answer -> {
          QueryResult result = answer.result();
          if (result.getStatus() != Status.STATUS_OK) {
            next = 0; // the history is compacted: reread all keys
            retry();
            return;
          }
          index = Math.max(index, answer.index());
          EventPage page = result.getEvents();
          page.getEventsList().forEach(this::apply);
          if (page.getNextOffset() != 0) {
            readHistory(page.getNextOffset()); // the rest of the revision
            return;
          }
          next = Math.max(next, page.getNextRevision());
          if (offset != 0 || page.getEventsCount() > 0) {
            publish();
          }
          if (next > result.getRevision()) {
            awaitChange();
          } else {
            readHistory(0);
          }
        });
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
    onCopy.accept(new MetaCopy(next - 1, entries));
  }

  private void awaitChange() {
    send(
        new MvccRequest.Read(group, REVISION_QUERY, Consistency.STALE, index + 1, false),
        LONG_POLL,
        answer -> {
          index = Math.max(index, answer.index());
          if (answer.result().getRevision() < next) {
            awaitChange();
          } else {
            readHistory(0);
          }
        });
  }

  private void send(MvccRequest.Read request, CallOptions options, Consumer<MvccAnswer.Read> then) {
    if (closed) {
      return;
    }
    var _ =
        service
            .execute(request, options)
            .thenAccept(answer -> {
              if (answer instanceof MvccAnswer.Read read) {
                backoff.reset();
                then.accept(read);
              } else {
                retry();
              }
            })
            .exceptionally(failure -> {
              log.error("following meta failed; retrying", failure);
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
  }
}
