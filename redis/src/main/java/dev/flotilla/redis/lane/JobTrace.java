package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTrait;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one run of a job has read and changed. It is kept only for a connection that tracks keys, or
 * while notifications are asked for.
 */
final class JobTrace {

  /** What an event counts among the bytes that a batch may write. */
  private static final int EVENT_BYTES = 8;

  /** A key that the running command may have changed, as that found it. */
  private record Before(
      BatchKey.@Nullable Version version, boolean existed, List<KeyEvent> reported) {}

  private final LaneRun run;
  private final Set<BatchKey> opened = new LinkedHashSet<>();
  private final Map<ByteString, Long> read = new LinkedHashMap<>();
  private final Map<BatchKey, List<KeyEvent>> changed = new LinkedHashMap<>();
  private final Map<BatchKey, Before> ofCommand = new LinkedHashMap<>();
  private boolean onlyReads;

  JobTrace(LaneRun run) {
    this.run = run;
  }

  static boolean isWanted(LaneContext context, Job job) {
    return job.caller.tracks || (context.notifications.wantsNotes() && job.mayWrite());
  }

  /** The stored keys that its commands for reading have looked at, with their change revisions. */
  Map<ByteString, Long> read() {
    return read;
  }

  List<ByteString> changed() {
    return changed.keySet().stream().map(key -> key.name).toList();
  }

  /** A handler begins, perhaps again. */
  void begin(boolean isRead) {
    onlyReads = isRead;
    ofCommand.clear();
  }

  void open(BatchKey key, boolean write) {
    opened.add(key);
    if (write) {
      before(key);
    } else if (onlyReads) {
      read.putIfAbsent(key.name, key.changeRevision);
    }
  }

  private Before before(BatchKey key) {
    Before before = ofCommand.get(key);
    if (before == null) {
      if (run.context.notifications.wantsNewKeys()) {
        run.look(key); // also before a write that needs no read
      }
      before = new Before(key.version, key.current() != null, new ArrayList<>(0));
      ofCommand.put(key, before);
    }
    return before;
  }

  void report(ByteString name, KeyEvent event) {
    before(run.reads.key(name)).reported.add(event);
  }

  /** The handler has returned, and its writes stay. */
  @SuppressWarnings("ReferenceEquality") // each write makes a version, even an equal one
  void end(CommandSpec spec, List<ByteString> arguments, int database) {
    CommandTrait.Notifies row = spec.notifies();
    BatchKey first =
        row != null && row.always()
            ? run.reads.key(RedisKeys.of(database, spec.keys(arguments).getFirst()))
            : null;
    if (first != null) {
      before(first);
    }
    ofCommand.forEach((key, before) -> {
      if (key.version != before.version || (key == first && key.current() != null)) {
        add(key, eventsOf(key, before, row == null ? null : row.event(), arguments));
      } else if (!before.reported.isEmpty()) {
        add(key, before.reported);
      }
    });
    begin(false);
  }

  private void add(BatchKey key, List<KeyEvent> events) {
    if (key.version == null) {
      run.writes.change(key, key.current(), false); // only a write carries a note
    }
    changed.computeIfAbsent(key, _ -> new ArrayList<>(2)).addAll(events);
    run.writes.grow(EVENT_BYTES * events.size());
  }

  private List<KeyEvent> eventsOf(
      BatchKey key, Before before, @Nullable KeyEvent own, List<ByteString> arguments) {
    List<KeyEvent> events = new ArrayList<>(2);
    Item item = key.current();
    if (item == null && !before.existed && key.isRead()) {
      return events; // it was to be created with an expiry in the past
    }
    if (item == null) {
      if (own != null && own.takesElements()) {
        events.add(own);
      }
      events.addAll(before.reported);
      events.add(
          own == KeyEvent.RENAME_TO
              ? KeyEvent.RENAME_FROM
              : own == KeyEvent.MOVE_TO ? KeyEvent.MOVE_FROM : KeyEvent.DEL);
      return events;
    }
    // Redis deletes what these replace.
    boolean isNew =
        !before.existed
            || own == KeyEvent.RENAME_TO
            || own == KeyEvent.COPY_TO
            || own == KeyEvent.RESTORE;
    if (isNew && run.context.notifications.wantsNewKeys()) {
      events.add(KeyEvent.NEW);
    }
    boolean hasNewTtl = key.version != null && key.version.ttlMillis() != 0;
    boolean expires = hasNewTtl || item.expiresAtMillis() != 0;
    if (own != null) {
      events.add(own == KeyEvent.EXPIRE && !expires ? KeyEvent.PERSIST : own);
    }
    if (own == KeyEvent.SET && (hasNewTtl || (expires && !keepsTtl(arguments)))) {
      events.add(KeyEvent.EXPIRE);
    }
    events.addAll(before.reported);
    return events;
  }

  private static boolean keepsTtl(List<ByteString> arguments) {
    return arguments.stream().skip(3).anyMatch(word -> Arguments.is(word, "KEEPTTL"));
  }

  /** The notes for the commit of these jobs. */
  static Map<BatchKey, ByteString> notes(LaneContext context, List<Job> jobs) {
    Map<BatchKey, ChangeNote> notes = null;
    for (int i = 0; i < jobs.size(); i++) {
      Job job = jobs.get(i);
      JobTrace trace = job.result.trace;
      if (trace != null && (job.caller.origin != 0 || context.notifications.wantsNotes())) {
        notes = notes == null ? new LinkedHashMap<>() : notes;
        for (Map.Entry<BatchKey, List<KeyEvent>> change : trace.changed.entrySet()) {
          notes
              .computeIfAbsent(
                  change.getKey(),
                  key -> new ChangeNote(originOf(key, job.caller, jobs), new ArrayList<>()))
              .events()
              .addAll(change.getValue());
        }
      }
    }
    if (notes == null) {
      return Map.of();
    }
    Map<BatchKey, ByteString> encoded = new LinkedHashMap<>();
    notes.forEach((key, note) -> encoded.put(key, note.encode()));
    return encoded;
  }

  /** That of the connection if no other has used the key, and otherwise 0. */
  private static long originOf(BatchKey key, JobSource caller, List<Job> jobs) {
    if (caller.origin == 0) {
      return 0;
    }
    long own =
        jobs.stream()
            .filter(job ->
                job.caller == caller
                    && job.result.trace != null
                    && job.result.trace.opened.contains(key))
            .count();
    return own == key.uses ? caller.origin : 0;
  }
}
