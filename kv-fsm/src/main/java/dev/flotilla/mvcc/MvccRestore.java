package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/** Reads and rewrites the stored state of an MVCC store offline, during a restore. */
public final class MvccRestore {
  private MvccRestore() {}

  /** Returns the maximum of the log index, the revision and the number of leases granted. */
  public static long highestCounter(KvEngine engine) {
    MvccState state = new MvccState(engine);
    return Math.max(state.applied().index(), Math.max(state.revision(), state.grantedLeases()));
  }

  public static Optional<ByteString> valueOf(KvEngine engine, String key) {
    return Optional.ofNullable(
            new VersionedStore(new MvccState(engine)).get(ByteString.copyFromUtf8(key)))
        .map(VersionedValue::value);
  }

  /**
   * Turns the state, which may be empty, into the initial state of a new Raft group. Keys keep
   * their revisions. Leases get their full time to live when the first leader starts.
   *
   * @param origin the log position of the new state. Its index also becomes the store's revision,
   *     before which nothing can be read or watched, and the counter from which lease ids are
   *     generated. It must therefore exceed every {@link #highestCounter} that the store ever had
   */
  public static void rebase(KvEngine engine, AppliedPosition origin) {
    finish(new MvccState(engine), origin);
  }

  /** Writes the keys at the revision {@code origin.index()}, and then rebases the state. */
  public static void rebase(
      KvEngine engine, AppliedPosition origin, SortedMap<String, ByteString> keys) {
    MvccState state = new MvccState(engine);
    VersionedStore store = new VersionedStore(state);
    state.raiseRevision(origin.index() - 1);
    state.beginRevision();
    for (Map.Entry<String, ByteString> entry : keys.entrySet()) {
      ByteString key = ByteString.copyFromUtf8(entry.getKey());
      store.put(key, store.get(key), entry.getValue(), 0);
    }
    finish(state, origin);
  }

  private static void finish(MvccState state, AppliedPosition origin) {
    state.raiseRevision(origin.index());
    state.compact(state.revision());
    state.raiseGrantedLeases(origin.index());
    state.commit(origin);
  }
}
