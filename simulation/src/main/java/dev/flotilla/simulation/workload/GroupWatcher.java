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
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Follows the events of one group, of either kind, from whatever replica answers. Every expected
 * event must come once, in order, and each revision as a whole.
 */
final class GroupWatcher {
  /** What must come. */
  interface Expectation {
    /** The events of the watched keys from a revision on, before another one. */
    List<Event> events(long from, long next);

    /** What counts of an event that has come. */
    default Event seen(Event event) {
      return event;
    }

    /** Whether a replica may have forgotten what happened at this revision. */
    boolean mayBeForgotten(long revision);

    Mark awaited();

    Mark missed();
  }

  private static final int TIMEOUT_MILLIS = 800;
  private static final int LAST_ATTEMPTS = 12;
  private static final long PAUSE_NANOS = 40_000_000L;

  final int group;
  private final World world;
  private final Expectation expected;
  private final GroupRequests requests;
  private final ByteString key;
  private final ByteString rangeEnd;
  private final boolean longPolls;

  /** Whether it has read all there was, and the next read waits for more. */
  private boolean isWaiting;

  /** Whether it reads what the leader has, and no longer what any replica has. */
  private boolean finalRead;

  private long position = 1;

  /** All events up to this log index have come. */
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

  /** The revision that it reads next. */
  long position() {
    return position;
  }

  /** A replica that was removed from the group may lag for ever, so the last read avoids it. */
  void beginFinalRead() {
    finalRead = true;
  }

  void read() {
    Query query =
        Query.newBuilder()
            .setEvents(
                ReadEvents.newBuilder()
                    .setRevision(position)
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
        finalRead ? LAST_ATTEMPTS : 1,
        this::answered);
  }

  private void answered(@Nullable Reply reply) {
    if (reply != null) {
      world.marks().hitIf(isWaiting, expected.awaited());
      QueryResult result = Protobufs.parse(QueryResult.parser(), reply.getResult());
      world.check(() -> check(result));
      boolean caughtUp = position > result.getRevision();
      index = caughtUp ? Math.max(index, reply.getIndex()) : index;
      isWaiting = longPolls && caughtUp;
    }
    world.timeline().after(PAUSE_NANOS, this::read);
  }

  private void check(QueryResult result) {
    if (result.getStatus() == Status.STATUS_COMPACTED) {
      if (!expected.mayBeForgotten(position)) {
        throw new Violation(
            "only compacted history is refused", "revision " + position + ": " + result);
      }
      world.marks().hit(expected.missed());
      position = result.getCompactRevision();
      return;
    }
    EventPage page = result.getEvents();
    List<Event> wanted = expected.events(position, page.getNextRevision());
    if (page.getNextRevision() < position
        || page.getNextOffset() != 0
        || !page.getEventsList().stream().map(expected::seen).toList().equals(wanted)) {
      throw new Violation(
          "a watcher gets every event once, in order, and revisions whole",
          "from %d: %s, not %s".formatted(position, result, wanted));
    }
    position = page.getNextRevision();
  }
}
