package dev.flotilla.kv.state;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All sessions, which make commands exactly-once.
 *
 * <p>A session has three phases, determined by the replicated clock only (H57):
 *
 * <ul>
 *   <li><b>live</b>, until {@code sessionTtl} after the client's last new command: a duplicate
 *       command gets the stored answer;
 *   <li><b>retired</b>, for another {@code sessionRetired}: only the highest sequence number is
 *       kept. A command up to it is refused with SESSION_EXPIRED, since it may have been executed.
 *       One above it is new and makes the session live again.
 *   <li><b>forgotten</b>: the record is removed. A client must not retry a command after that, by
 *       default a week and an hour.
 * </ul>
 *
 * <p>Without the second phase a late retry would be executed twice: SET x is applied, its answer is
 * lost, the client pauses for two hours, another client writes x, the retry arrives. Commands of
 * unknown clients cannot be refused instead: clients may number their commands over several
 * sessions, so the first one may have any number.
 *
 * <p>The sweep only reclaims space and changes no answer.
 */
public final class SessionTable {
  private static final Answer OUT_OF_RANGE = new Invalid("the sequence number is out of range");

  private final ReplicatedState state;
  private final ExpiryIndex expiry;
  private final Supplier<? extends SessionLimits> limits;

  /**
   * Sessions used by the current apply. Cached so that a large session is read and written once per
   * batch instead of once per command.
   */
  private final SequencedMap<ByteBuffer, CachedSession> open = new LinkedHashMap<>();

  /**
   * @param limits supplies the current limits for each command
   */
  public SessionTable(
      ReplicatedState state, ExpiryIndex expiry, Supplier<? extends SessionLimits> limits) {
    this.state = state;
    this.expiry = expiry;
    this.limits = limits;
    state.beforeCommit(this::flush);
  }

  /**
   * A command with a client sequence number.
   *
   * @param session engine key of the session's record
   * @param ackedBelow the client has the answers of all commands below this number
   * @param fingerprint see {@link ExecutedCommand}
   */
  public record NumberedCommand(byte[] session, long seq, long ackedBelow, int fingerprint) {
    private boolean isInRange() {
      return seq > 0 && seq != Long.MAX_VALUE && ackedBelow >= 0;
    }
  }

  public sealed interface Answer {}

  /** The command's result, new or from the session. */
  public record Given(byte[] bytes) implements Answer {}

  /** Not executed now. Whether it was executed earlier is unknown. */
  public record Expired() implements Answer {}

  /** Not executed. */
  public record Invalid(String reason) implements Answer {}

  /** Executes the command, or returns the stored answer for a duplicate. */
  public Answer once(NumberedCommand command, Supplier<byte[]> effect) {
    if (!command.isInRange()) {
      return OUT_OF_RANGE;
    }
    CachedSession found = find(command.session());
    Answer earlier = earlier(command, found);
    if (earlier != null) {
      return earlier;
    }
    byte[] answer = effect.get();
    remember(found, command, new ExecutedCommand(command.fingerprint(), answer).encode());
    return new Given(answer);
  }

  /** What {@link #once} would answer without executing the command; null if the command is new. */
  public @Nullable Answer earlier(NumberedCommand command) {
    return command.isInRange() ? earlier(command, find(command.session())) : OUT_OF_RANGE;
  }

  private static @Nullable Answer earlier(NumberedCommand command, CachedSession found) {
    long seq = command.seq();
    if (seq < command.ackedBelow() || found.session.isOver(seq)) {
      return new Expired();
    }
    byte[] record = found.session.answer(seq);
    if (record != null) {
      ExecutedCommand before = ExecutedCommand.decode(record);
      return before.matches(command.fingerprint())
          ? new Given(before.answer())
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
    CachedSession found = open.get(id);
    if (found != null) {
      if (state.clockMillis() < retiredAt(found.session)) {
        return found;
      }
      stage(key, found);
    }
    found = read(key);
    open.put(id, found);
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

  private void remember(CachedSession found, NumberedCommand command, byte[] answer) {
    Session session = found.session;
    session.remember(
        command.seq(),
        answer,
        command.ackedBelow(),
        limits.get().sessionWindow(),
        state.clockMillis());
    if (found.record == null && !found.changed) {
      index(command.session(), session, retiredAt(session));
    }
    found.changed = true;
  }

  private void stage(byte[] key, @Nullable CachedSession found) {
    if (found != null && found.changed) {
      state.replace(key, found.record, found.session.encode());
    }
  }

  /** Stages the changed sessions, as the end of an apply does. */
  public void flush() {
    while (!open.isEmpty()) {
      Map.Entry<ByteBuffer, CachedSession> first = open.pollFirstEntry();
      stage(first.getKey().array(), first.getValue());
    }
  }

  /**
   * Handles a session whose index entry is due. Commands do not move the index entry, which would
   * double their writes. So an entry may be due early; it is then moved to the session's current
   * time.
   */
  public void sweep(ExpiryIndex.Due due) {
    stage(due.recordKey(), open.remove(ByteBuffer.wrap(due.recordKey())));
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
      index(due.recordKey(), session, forgottenAt(session));
    } else {
      index(due.recordKey(), session, retiredAt(session));
    }
    state.replace(due.recordKey(), record, session.encode());
  }

  /** Rounds up to an eighth of {@code sessionTtl}, so that one entry sweeps many sessions. */
  private void index(byte[] key, Session session, long dueMillis) {
    long step = Math.max(1, limits.get().sessionTtlMillis() / 8);
    long atMillis = (dueMillis + step - 1) / step * step;
    session.reindexed(atMillis);
    expiry.add(atMillis, key);
  }

  private long retiredAt(Session session) {
    return session.lastActiveMillis() + limits.get().sessionTtlMillis();
  }

  private long forgottenAt(Session session) {
    return retiredAt(session) + limits.get().sessionRetiredMillis();
  }
}
