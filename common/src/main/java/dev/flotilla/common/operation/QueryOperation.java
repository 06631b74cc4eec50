package dev.flotilla.common.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Snapshot;
import java.util.List;

/**
 * The metadata of each operation that a {@link Query} can carry: its name, and the keys that the
 * user must be permitted to read.
 */
public enum QueryOperation implements Operation<Query> {
  GET("get", true) {
    @Override
    public ByteString key(Query query) {
      return query.getGet().getKey();
    }

    @Override
    KeyInterval keys(Query query) {
      return KeyInterval.ofKey(key(query));
    }

    @Override
    public int maxValueBytes(Query query) {
      return query.getGet().getMaxValueBytes();
    }

    @Override
    public Query withMaxValueBytes(Query query, int bytes) {
      return query.toBuilder().setGet(query.getGet().toBuilder().setMaxValueBytes(bytes)).build();
    }
  },

  LIST("scan", false) {
    @Override
    KeyInterval keys(Query query) {
      ByteString to = query.getList().getTo();
      return new KeyInterval(query.getList().getFrom(), to.isEmpty() ? null : to);
    }
  },

  /** Reads from the storage snapshot of an export. */
  READ_PIN("read_pin", false) {
    @Override
    KeyInterval keys(Query query) {
      return KeyInterval.ofPrefix(query.getReadPin().getPrefix());
    }
  },
  /** Reads recent key changes, for watchers. */
  EVENTS("events", /* singleKey= */ false),

  /** Returns the range of revisions that {@link #EVENTS} can read. */
  STATE("state", /* singleKey= */ false),

  /** Evaluates one group's part of a read-only transaction. */
  SNAPSHOT("snapshot", false) {
    @Override
    public List<KeyRangeAccess> keyAccesses(Query query) {
      Snapshot snapshot = query.getSnapshot();
      // This scan lists the sub-records of a single key, such as the pages of a collection.
      return snapshot.hasScan()
          ? List.of(
              new KeyRangeAccess(
                  KeyInterval.ofKey(snapshot.getScan().getKey()),
                  /* reads= */ true,
                  /* writes= */ false))
          : CommandOperation.keyAccessesOfAll(snapshot.getPart().getOpsList());
    }
  },

  /** Lists the locks and commit decisions of unfinished transactions. */
  UNFINISHED("unfinished", /* singleKey= */ false),

  /** Totals the sizes of the keys in a range. */
  SIZES("sizes", false) {
    @Override
    KeyInterval keys(Query query) {
      ByteString to = query.getSizes().getTo();
      return new KeyInterval(query.getSizes().getFrom(), to.isEmpty() ? null : to);
    }
  },

  /** Counts the keys of the Redis databases. */
  COUNT("count", /* singleKey= */ false),
  /** Lists the Redis hashes that have expired fields to remove. */
  DUE_KEYS("due_keys", /* singleKey= */ false),

  /** Asks whether it is a good time to take a range lock. */
  PROBE_RANGE("probe_range", /* singleKey= */ false),

  /** A missing operation, or an operation of a later version. */
  UNKNOWN("unknown", /* singleKey= */ false);

  private final String label;
  private final boolean singleKey;

  QueryOperation(String label, boolean singleKey) {
    this.label = label;
    this.singleKey = singleKey;
  }

  public static QueryOperation of(Query query) {
    return switch (query.getOpCase()) {
      case GET -> GET;
      case LIST -> LIST;
      case READ_PIN -> READ_PIN;
      case EVENTS -> EVENTS;
      case STATE -> STATE;
      case SNAPSHOT -> SNAPSHOT;
      case UNFINISHED -> UNFINISHED;
      case SIZES -> SIZES;
      case COUNT -> COUNT;
      case DUE_KEYS -> DUE_KEYS;
      case PROBE_RANGE -> PROBE_RANGE;
      case OP_NOT_SET -> UNKNOWN;
    };
  }

  @Override
  public String label() {
    return label;
  }

  @Override
  public boolean isSingleKey() {
    return singleKey;
  }

  @Override
  public ByteString key(Query query) {
    return ByteString.EMPTY;
  }

  @Override
  public List<KeyRangeAccess> keyAccesses(Query query) {
    return List.of(new KeyRangeAccess(keys(query), /* reads= */ true, /* writes= */ false));
  }

  /** Returns the size of the largest value that a single-key query may return. */
  public int maxValueBytes(Query query) {
    return 0;
  }

  /** Returns the query with another {@link #maxValueBytes}, or unchanged if it has none. */
  public Query withMaxValueBytes(Query query, int bytes) {
    return query;
  }

  /** Returns the keys that the response may reveal, which by default are all keys. */
  KeyInterval keys(Query query) {
    return KeyInterval.ALL;
  }
}
