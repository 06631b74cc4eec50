package dev.flotilla.kv.state;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The table of client sessions, which gives commands exactly-once semantics by storing their
 * responses.
 *
 * <p>A session has three phases, which depend only on the replicated clock:
 *
 * <ul>
 *   <li><b>Live</b>, until {@code sessionTtl} after the client's last new command. A duplicate
 *       command receives the stored response.
 *   <li><b>Retired</b>, for another {@code sessionRetired}. Only the highest sequence number is
 *       kept. A command up to that number is rejected with SESSION_EXPIRED, since it may have been
 *       executed. A command with a higher number is new, and makes the session live again.
 *   <li><b>Forgotten</b>. The record is removed. A client must not retry a command after this
 *       point, which by default is a week and an hour.
 * </ul>
 *
 * <p>Without the second phase a late retry would be executed twice: SET x is applied, its response
 * is lost, the client pauses for two hours, another client writes x, and then the retry arrives.
 * Rejecting the commands of unknown clients is not an alternative: a client has a separate session
 * in each slot but may number all its commands with one counter, so a session's first command may
 * have any number.
 *
 * <p>The expiry sweep only reclaims space, and changes no response.
 */
public final class SessionTable {
  /**
   * The cache is staged when it has taken in this much, so that it holds about one session more.
   */
  private static final int MAX_CACHED_BYTES = 4 << 20;

  private static final Answer OUT_OF_RANGE = new Invalid("the sequence number is out of range");

  private final ReplicatedState state;

  private final ExpiryIndex expiry;
  private final Supplier<? extends SessionLimits> limits;

  /**
   * The sessions used by the batch of log entries that is being applied. Cached so that a large
   * session is read and written once per batch instead of once per command.
   */
  private final SequencedMap<ByteBuffer, CachedSession> cache = new LinkedHashMap<>();

  /** An upper bound of the cached records and responses. */
  private long cachedBytes;

  /** {@code limits} supplies the current limits for each command. */
  public SessionTable(
      ReplicatedState state, ExpiryIndex expiry, Supplier<? extends SessionLimits> limits) {
    this.state = state;
    this.expiry = expiry;
    this.limits = limits;
    state.beforeCommit(this::flush);
    state.onDiscard(cache::clear);
  }

  /**
   * A command with a client sequence number.
   *
   * @param session the storage key of the session's record
   * @param ackedBelow the number below which the client has received all responses
   * @param fingerprint a hash of the command, which detects a reused sequence number
   */
  public record NumberedCommand(byte[] session, long seq, long ackedBelow, int fingerprint) {
    private boolean isInRange() {
      return seq > 0 && seq != Long.MAX_VALUE && ackedBelow >= 0;
    }
  }

  public sealed interface Answer {}

  /** The command's result, either from executing it or from the session. */
  public record Completed(byte[] bytes) implements Answer {}

  /** The command was not executed this time, and it is unknown whether it was executed earlier. */
  public record Expired() implements Answer {}

  /** The command was rejected without being executed. */
  public record Invalid(String reason) implements Answer {}

  /** Executes the command, or returns the stored response if the command is a duplicate. */
  public Answer executeOnce(NumberedCommand command, Supplier<byte[]> effect) {
    if (!command.isInRange()) {
      return OUT_OF_RANGE;
    }
    CachedSession found = find(command.session());
    Answer previous = findPrevious(command, found);
    if (previous != null) {
      return previous;
    }
    byte[] response = effect.get();
    storeResponse(found, command, new ExecutedCommand(command.fingerprint(), response).encode());
    return new Completed(response);
  }

  /** Returns what {@link #executeOnce} would without executing, or null if the command is new. */
  public @Nullable Answer findPrevious(NumberedCommand command) {
    return command.isInRange() ? findPrevious(command, find(command.session())) : OUT_OF_RANGE;
  }

  private static @Nullable Answer findPrevious(NumberedCommand command, CachedSession found) {
    long seq = command.seq();
    if (seq < command.ackedBelow() || found.session.isBelowFloor(seq)) {
      return new Expired();
    }
    byte[] record = found.session.response(seq);
    if (record != null) {
      ExecutedCommand before = ExecutedCommand.decode(record);
      return before.matches(command.fingerprint())
          ? new Completed(before.response())
          : new Invalid(
              "this client has sent another command with the number "
                  + seq
                  + "; a new command needs a new number");
    }
    return null;
  }

  private static final class CachedSession {
    /** The stored record; null when there is none. */
    private final byte @Nullable [] record;

    private final Session session;
    private boolean changed;

    CachedSession(byte @Nullable [] record, Session session) {
      this.record = record;
      this.session = session;
    }
  }

  private CachedSession find(byte[] key) {
    ByteBuffer id = ByteBuffer.wrap(key);
    CachedSession found = cache.get(id);
    if (found != null) {
      if (state.clockMillis() < retiredAt(found.session)) {
        return found;
      }
      stage(key, cache.remove(id)); // staged twice, it would count twice in the digest
    }
    if (cachedBytes > MAX_CACHED_BYTES) {
      flush();
    }
    found = read(key);
    cachedBytes += found.record == null ? 0 : 2L * found.record.length; // stored and decoded
    cache.put(id, found);
    return found;
  }

  private CachedSession read(byte[] key) {
    byte[] record = state.session(key);
    long clockMillis = state.clockMillis();
    if (record == null) {
      return new CachedSession(null, new Session(clockMillis, 0));
    }
    Session session = Session.decode(record);
    if (clockMillis >= forgottenAt(session)) {
      return new CachedSession(record, new Session(clockMillis, session.indexedAtMillis()));
    }
    if (clockMillis >= retiredAt(session)) {
      session.retire();
    }
    return new CachedSession(record, session);
  }

  private void storeResponse(CachedSession found, NumberedCommand command, byte[] response) {
    Session session = found.session;
    cachedBytes += response.length;
    session.addResponse(
        command.seq(),
        response,
        command.ackedBelow(),
        limits.get().sessionWindow(),
        state.clockMillis());
    if (found.record == null && !found.changed) {
      scheduleExpiry(command.session(), session, retiredAt(session));
    }
    found.changed = true;
  }

  private void stage(byte[] key, @Nullable CachedSession found) {
    if (found != null && found.changed) {
      state.replace(key, found.record, found.session.encode());
    }
  }

  /** Stages the changed sessions. This also happens automatically before each commit. */
  public void flush() {
    while (!cache.isEmpty()) {
      Map.Entry<ByteBuffer, CachedSession> first = cache.pollFirstEntry();
      stage(first.getKey().array(), first.getValue());
    }
    cachedBytes = 0;
  }

  /**
   * Handles a session whose entry in the expiry index is due. Commands do not update that entry,
   * which would double their writes. An entry may therefore be due early, and is then rescheduled.
   */
  public void sweep(ExpiryIndex.DueEntry due) {
    stage(due.recordKey(), cache.remove(ByteBuffer.wrap(due.recordKey())));
    byte[] record = state.get(due.recordKey());
    if (record == null) {
      throw new IllegalStateException("the expiry index names a session that is not there");
    }
    expiry.remove(due.atMillis(), due.recordKey());
    Session session = Session.decode(record);
    long clockMillis = state.clockMillis();
    if (clockMillis >= forgottenAt(session)) {
      state.replace(due.recordKey(), record, null);
      return;
    }
    if (clockMillis >= retiredAt(session)) {
      session.retire();
      scheduleExpiry(due.recordKey(), session, forgottenAt(session));
    } else {
      scheduleExpiry(due.recordKey(), session, retiredAt(session));
    }
    state.replace(due.recordKey(), record, session.encode());
  }

  /**
   * Adds the session to the expiry index, and records the entry's time in the session. The time is
   * rounded up to an eighth of {@code sessionTtl}, so that one log entry sweeps many sessions.
   */
  private void scheduleExpiry(byte[] key, Session session, long dueMillis) {
    long step = Math.max(1, limits.get().sessionTtlMillis() / 8);
    long atMillis = (dueMillis + step - 1) / step * step;
    session.setIndexedAtMillis(atMillis);
    expiry.add(atMillis, key);
  }

  private long retiredAt(Session session) {
    return session.lastActiveMillis() + limits.get().sessionTtlMillis();
  }

  private long forgottenAt(Session session) {
    return retiredAt(session) + limits.get().sessionRetiredMillis();
  }
}
