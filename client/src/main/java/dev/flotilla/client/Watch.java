package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.range.KeyInterval;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Follows the changes of some keys of a {@link Keyspace}: each change once, in order, and all of
 * one revision together. It holds no connection and no memory between two calls, so it needs no
 * closing. Not thread-safe.
 *
 * {@snippet :
 * Watch watch = client.keyspace().watch("services/");
 * while (true) {
 *   for (Change change : watch.next(Duration.ofMinutes(1))) {
 *     System.out.println(change);
 *   }
 * }
 * }
 */
public final class Watch {
  private final KeyspaceCalls calls;
  private final ByteString key;
  private final ByteString rangeEnd;
  private final boolean sharded;
  private long revision;

  /** Highest log index read so far. A replica must apply it before answering. */
  private long index;

  /**
   * @param sharded whether the group is of the sharded store, whose changes carry per-key revisions
   */
  Watch(KeyspaceCalls calls, ByteString key, ByteString rangeEnd, long revision, boolean sharded) {
    this.calls = calls;
    this.sharded = sharded;
    this.key = key;
    this.rangeEnd = rangeEnd;
    this.revision = revision;
  }

  static Watch ofPrefix(KeyspaceCalls calls, String prefix, long revision, boolean sharded) {
    ByteString bytes = Utf8.of(prefix);
    return new Watch(
        calls, KeyInterval.firstOf(bytes), KeyInterval.afterPrefix(bytes), revision, sharded);
  }

  /**
   * The first revision that this watch has not returned yet. Start a new watch there to resume, in
   * any process.
   *
   * {@snippet :
   * long next = client.keyspace().watch("services/").revision();
   * }
   */
  public long revision() {
    return revision;
  }

  /**
   * Waits for changes, unless there are some already.
   *
   * {@snippet :
   * List<Change> changes = client.keyspace().watch("services/").next(Duration.ofSeconds(10));
   * }
   *
   * @return empty when none was seen in time
   * @throws NotAppliedException with the reason {@code INVALID} when the history from {@link
   *     #revision} on has been compacted: list the keys and watch from there. With {@code
   *     UNAVAILABLE} when the thread is interrupted or the client is closed
   */
  public List<Change> next(Duration timeout) {
    long startNanos = System.nanoTime();
    List<Event> events = new ArrayList<>();
    int offset = 0;
    boolean upToDate = false;
    while (true) {
      if (!upToDate) {
        Optional<MvccAnswer.Read> answer = calls.events(from(offset), index);
        if (answer.isPresent()) {
          EventPage page = answer.get().result().getEvents();
          events.addAll(page.getEventsList());
          offset = page.getNextOffset();
          if (offset != 0) {
            continue; // the rest of the revision
          }
          index = Math.max(index, answer.get().index());
          revision = Math.max(revision, page.getNextRevision());
          if (!events.isEmpty()) {
            return events.stream().map(this::change).toList();
          }
          upToDate = revision > answer.get().result().getRevision();
        }
      }
      Duration left = timeout.minusNanos(System.nanoTime() - startNanos);
      if (!left.isPositive()) {
        return List.of(); // the next call rereads a partly read revision
      }
      if (upToDate) {
        Optional<MvccAnswer.Read> applied =
            calls.await(index + 1, TimeUnit.NANOSECONDS.convert(left));
        index = applied.map(MvccAnswer.Read::index).orElse(index);
        upToDate = applied.isEmpty() || applied.get().result().getRevision() < revision;
      }
    }
  }

  private ReadEvents.Builder from(int offset) {
    return ReadEvents.newBuilder()
        .setRevision(revision)
        .setOffset(offset)
        .setKey(key)
        .setRangeEnd(rangeEnd);
  }

  private Change change(Event event) {
    KeyValue kv = event.getKv();
    if (sharded) {
      kv = kv.toBuilder().setModRevision(kv.getVersion()).build();
    }
    return event.getType() == EventType.DELETE
        ? new Change.Deleted(kv.getKey().toString(StandardCharsets.UTF_8), kv.getModRevision())
        : new Change.Put(new KeyspaceEntry(kv));
  }
}
