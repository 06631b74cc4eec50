package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that watches one group, of either the hash-sharded store or the
 * etcd-compatible MVCC store, through random replicas. Checks that every expected event arrives
 * once and in order, and that no revision is split across pages (which a page would report as a
 * non-zero next offset). A coverage mark records that a run has reached a situation of interest.
 */
final class GroupWatcher {
  /**
   * The behavior that a watcher expects.
   *
   * @param events returns the events of the watched keys at revisions [from, next)
   * @param normalizer removes the fields of a received event that are not compared
   * @param mayBeCompacted tests whether a replica may report a revision as compacted
   * @param longPollMark the coverage mark to record when a long poll returns
   * @param compactedMark the coverage mark to record when a revision is reported as compacted
   */
  record Expectation(
      BiFunction<Long, Long, List<Event>> events,
      UnaryOperator<Event> normalizer,
      LongPredicate mayBeCompacted,
      CoverageMark longPollMark,
      CoverageMark compactedMark) {}

  private static final int TIMEOUT_MILLIS = 800;
  private static final int FINAL_READ_ATTEMPTS = 12;
  private static final long PAUSE_NANOS = 40_000_000L;

  final int group;
  private final World world;
  private final Expectation expected;
  private final GroupRequests requests;
  private final ByteString key;
  private final ByteString rangeEnd;
  private final boolean longPolls;

  /**
   * Whether the watcher has caught up and its next read is a long poll, which the replica delays
   * until it has applied an entry after {@link #index}.
   */
  private boolean isWaiting;

  /** Whether the run is in its final check, in which reads are linearizable instead of stale. */
  private boolean finalRead;

  private long nextRevision = 1;

  /** The log index up to which all events have been received. */
  private long index;

  GroupWatcher(
      World world,
      int group,
      Expectation expected,
      SplittableRandom random,
      ByteString key,
      ByteString rangeEnd) {
    this.world = world;
    this.expected = expected;
    this.group = group;
    this.requests = new GroupRequests(world, group, random.split());
    this.key = key;
    this.rangeEnd = rangeEnd;
    this.longPolls = random.nextBoolean();
  }

  long nextRevision() {
    return nextRevision;
  }

  /** Switches to reading from the leader, because a removed replica may lag forever. */
  void beginFinalRead() {
    finalRead = true;
  }

  void read() {
    Query query =
        Query.newBuilder()
            .setEvents(
                ReadEvents.newBuilder()
                    .setRevision(nextRevision)
                    .setKey(key)
                    .setRangeEnd(rangeEnd)
                    .setPrevKv(true))
            .build();
    requests.send(
        Request.newBuilder()
            .setQuery(query.toByteString())
            .setConsistency(
                finalRead
                    ? ReadConsistency.READ_CONSISTENCY_LINEARIZABLE
                    : ReadConsistency.READ_CONSISTENCY_STALE)
            .setMinIndex(isWaiting && !finalRead ? index + 1 : 0)
            .setTimeoutMillis(TIMEOUT_MILLIS)
            .build(),
        finalRead ? FINAL_READ_ATTEMPTS : 1,
        this::onReply);
  }

  private void onReply(@Nullable Reply reply) {
    if (reply != null) {
      world.coverage().hitIf(isWaiting, expected.longPollMark());
      QueryResult result = Protobufs.parse(QueryResult.parser(), reply.getResult());
      world.check(() -> check(result));
      boolean caughtUp = nextRevision > result.getRevision();
      index = caughtUp ? Math.max(index, reply.getIndex()) : index;
      isWaiting = longPolls && caughtUp;
    }
    world.timeline().after(PAUSE_NANOS, this::read);
  }

  private void check(QueryResult result) {
    if (result.getStatus() == Status.STATUS_COMPACTED) {
      if (!expected.mayBeCompacted.test(nextRevision)) {
        throw new Violation(
            "only compacted history is refused", "revision " + nextRevision + ": " + result);
      }
      world.coverage().hit(expected.compactedMark());
      nextRevision = result.getCompactRevision();
      return;
    }
    EventPage page = result.getEvents();
    List<Event> wanted = expected.events.apply(nextRevision, page.getNextRevision());
    if (page.getNextRevision() < nextRevision
        || page.getNextOffset() != 0
        || !page.getEventsList().stream().map(expected.normalizer).toList().equals(wanted)) {
      throw new Violation(
          "a watcher gets every event once, in order, and revisions whole",
          "from %d: %s, not %s".formatted(nextRevision, result, wanted));
    }
    nextRevision = page.getNextRevision();
  }
}
