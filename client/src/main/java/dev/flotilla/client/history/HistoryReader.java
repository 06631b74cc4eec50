package dev.flotilla.client.history;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyBounds;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the change history of a group of either kind in whole revisions. Any replica may answer, so
 * this works without a quorum. The reader has no state: the caller keeps a {@link Cursor}. Futures
 * always complete normally.
 */
public record HistoryReader(
    MvccService service,
    int group,
    CallOptions options,
    EventFilter filter,
    RevisionMemory memory) {
  /**
   * The query for a group's newest and oldest revision. The response is small. When a slot
   * migrates, its earlier events stay in the old group's history. {@code followsMoves} declares
   * that the client knows to read them there. A group that has taken part in a migration rejects
   * history queries without this flag.
   */
  public static final Query REVISION_RANGE_QUERY =
      Query.newBuilder().setState(GetState.newBuilder().setFollowsMoves(true)).build();

  /**
   * The size beyond which a revision's events omit previous values, which etcd clients must
   * tolerate anyway. A single revision may delete more values than fit in memory.
   */
  private static final long MAX_BYTES_WITH_PREVIOUS = 48 << 20;

  /** An old event costs its group a search among past values, for which other requests wait. */
  private static final int MAX_PAST_EVENTS = 200;

  /** The heap that a parsed event takes besides its serialized bytes. */
  private static final int EVENT_BYTES = 200;

  /** Creates a reader that collects a revision of any size. */
  public HistoryReader(MvccService service, int group, CallOptions options, EventFilter filter) {
    this(service, group, options, filter, new RevisionMemory(Long.MAX_VALUE));
  }

  public HistoryReader(MvccService service, int group, CallOptions options) {
    this(service, group, options, EventFilter.NONE);
  }

  /**
   * A position in the history.
   *
   * @param next the first revision that has not been read
   * @param index the highest log index seen. A replica applies it before it answers, so that the
   *     reader never goes back
   * @param upToDate whether all events up to {@code index} have been read, so that the next read
   *     has to wait for a new entry
   */
  public record Cursor(long next, long index, boolean upToDate) {
    /** Returns a cursor just after the state that a group has reported. */
    public static Cursor after(MvccAnswer.Read state) {
      return new Cursor(state.result().getRevision() + 1, state.index(), /* upToDate= */ true);
    }

    /** Returns a cursor at the given revision, which may be in the past. */
    public Cursor at(long revision) {
      return new Cursor(revision, index, /* upToDate= */ false);
    }
  }

  public sealed interface Result {}

  /**
   * A successful read: all events of the requested keys up to the cursor, in order, possibly none.
   * The revision {@code newest} and the term are those of the responding replica.
   */
  public record Batch(List<Event> events, Cursor cursor, long newest, long term)
      implements Result {}

  /**
   * The cursor's history has been compacted, or its next revision does not fit the {@link
   * RevisionMemory}. {@code oldest} is the first readable revision.
   */
  public record Compacted(Cursor oldest) implements Result {}

  /** The read failed, or the long poll timed out without a new entry. */
  public record Unanswered(KvAnswer.Failed failure) implements Result {}

  /**
   * Reads the next events. An up-to-date cursor first waits for a new log entry, with a small query
   * that uses {@code pollOptions}, so any number of readers can wait concurrently.
   */
  public CompletableFuture<Result> next(
      Cursor from, KeyInterval keys, boolean withPrevious, CallOptions pollOptions) {
    if (!from.upToDate) {
      return read(from, keys, withPrevious);
    }
    return service
        .execute(
            new MvccRequest.Read(
                group, REVISION_RANGE_QUERY, Consistency.STALE, from.index + 1, /* large= */ false),
            pollOptions)
        .thenCompose(answer -> {
          if (!(answer instanceof MvccAnswer.Read state)
              || state.result().getStatus() != Status.STATUS_OK) {
            return CompletableFuture.completedFuture(unanswered(answer));
          }
          long newest = state.result().getRevision();
          boolean upToDate = newest < from.next;
          Cursor advanced = new Cursor(from.next, Math.max(from.index, state.index()), upToDate);
          return upToDate
              ? CompletableFuture.completedFuture(
                  new Batch(List.of(), advanced, newest, state.term()))
              : read(advanced, keys, withPrevious);
        });
  }

  /**
   * Like {@link #next}, but the query for the events does the waiting. That saves a round trip, but
   * the query is flagged as having a large response, and a connection allows only a few such
   * requests in flight.
   */
  public CompletableFuture<Result> read(Cursor from, KeyInterval keys, boolean withPrevious) {
    return read(filter.query(), from, keys, withPrevious);
  }

  /**
   * Like {@link #read}, but for readers of several intervals that may be far behind. The result may
   * also have events of the keys between the intervals.
   */
  public CompletableFuture<Result> readPast(
      Cursor from, List<KeyInterval> keys, boolean withPrevious, boolean inShortPages) {
    ReadEvents.Builder query = filter.query().setMaxEvents(inShortPages ? MAX_PAST_EVENTS : 0);
    query.addAllBounds(keys.size() > 1 ? KeyBounds.of(keys) : List.of());
    return read(query, from, keys.stream().reduce(KeyInterval::span).orElseThrow(), withPrevious);
  }

  private CompletableFuture<Result> read(
      ReadEvents.Builder base, Cursor from, KeyInterval keys, boolean withPrevious) {
    ReadEvents query =
        base.setRevision(from.next)
            .setKey(keys.start())
            .setRangeEnd(keys.end() == null ? KeyInterval.UNBOUNDED : keys.end())
            .setPrevKv(withPrevious)
            .setFollowsMoves(true)
            .build();
    return readPage(query, from.upToDate ? from.index + 1 : from.index, new ArrayList<>());
  }

  private CompletableFuture<Result> readPage(ReadEvents query, long minIndex, List<Event> events) {
    Query request = Query.newBuilder().setEvents(query).build();
    return service
        .execute(
            new MvccRequest.Read(group, request, Consistency.STALE, minIndex, /* large= */ true),
            options)
        .thenCompose(answer ->
            answer instanceof MvccAnswer.Read read
                ? onPage(query, Math.max(minIndex, read.index()), events, read)
                : CompletableFuture.completedFuture(unanswered(answer)));
  }

  private CompletableFuture<Result> onPage(
      ReadEvents query, long index, List<Event> events, MvccAnswer.Read answer) {
    QueryResult result = answer.result();
    if (result.getStatus() != Status.STATUS_OK) {
      return CompletableFuture.completedFuture(
          result.getStatus() == Status.STATUS_COMPACTED
              ? new Compacted(new Cursor(result.getCompactRevision(), index, /* upToDate= */ false))
              : unanswered(answer));
    }
    EventPage page = result.getEvents();
    events.addAll(page.getEventsList());
    long next = Math.max(query.getRevision(), page.getNextRevision());
    // A non-zero offset means that the page ended in the middle of a revision's events.
    if (page.getNextOffset() != 0) {
      ReadEvents.Builder rest = query.toBuilder().setRevision(next).setOffset(page.getNextOffset());
      long bytes = bytesOf(events);
      if (bytes > MAX_BYTES_WITH_PREVIOUS) {
        rest.setPrevKv(false);
      }
      if (!memory.canEverHold(bytes + (long) EVENT_BYTES * events.size())) {
        return CompletableFuture.completedFuture(
            new Compacted(new Cursor(next + 1, index, /* upToDate= */ false)));
      }
      long pageBytes = bytesOf(page.getEventsList()) + (long) EVENT_BYTES * page.getEventsCount();
      if (!memory.tryReserve(pageBytes)) {
        return CompletableFuture.completedFuture(
            unanswered(answer, FailureCode.OVERLOADED, "other reads hold the memory for events"));
      }
      return readPage(rest.build(), index, events)
          .whenComplete((done, failure) -> memory.release(pageBytes));
    }
    Cursor cursor = new Cursor(next, index, next > result.getRevision());
    return CompletableFuture.completedFuture(
        new Batch(events, cursor, result.getRevision(), answer.term()));
  }

  private static long bytesOf(List<Event> events) {
    return events.stream().mapToLong(Event::getSerializedSize).sum();
  }

  private Result unanswered(MvccAnswer answer) {
    if (answer instanceof KvAnswer.Failed failed) {
      return new Unanswered(failed);
    }
    String message =
        answer instanceof MvccAnswer.Read refused
            ? refused.result().getStatus() + " " + refused.result().getMessage()
            : "the group answered a query like a command";
    return unanswered(answer, FailureCode.BAD_REQUEST, message.strip());
  }

  private Result unanswered(MvccAnswer answer, FailureCode code, String message) {
    return new Unanswered(
        KvAnswer.Failed.unanswered(group, answer.term(), code, /* isWrite= */ false, message));
  }
}
