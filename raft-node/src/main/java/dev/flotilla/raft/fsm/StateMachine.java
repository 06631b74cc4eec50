package dev.flotilla.raft.fsm;

import java.util.List;
import java.util.Optional;

/**
 * A deterministic function of the log: replicas that applied the same entries have the same {@link
 * #stateHash()}, whatever their clocks, storage engines and restarts.
 *
 * <p>An invalid command gets an error result, never an exception. Exceptions mean:
 *
 * <ul>
 *   <li>{@link NoSpaceException}: the disk is full. The call is repeated later.
 *   <li>{@link StateStorageException}: the disk failed, and the process ends. If the state is
 *       damaged, the next start sets it aside and opens the state machine in an empty folder.
 *   <li>Any other: a fault of the replica, which stops (H30).
 * </ul>
 */
public interface StateMachine extends AutoCloseable {

  /** The position of the current state; after a restart, that of the durable state. */
  AppliedPosition applied();

  /**
   * Applies entries that follow {@link #applied()} without a gap. All effects of one call, the
   * applied position included, become visible together and later durable together (H36).
   *
   * @return for each entry the results of its commands, in order
   * @throws NoSpaceException no entry was applied
   */
  List<List<byte[]>> apply(List<CommittedEntry> entries);

  /**
   * Answers a query from the current state. A malformed query gets an error result.
   *
   * @param groupMillis the group's time for this query, milliseconds since 1970. The later of this
   *     and {@link #clockMillis} is used, because that clock advances only with writes
   */
  byte[] query(byte[] query, long groupMillis);

  /** Answers a query of a node, which may be privileged like an own command. */
  default byte[] queryOwn(byte[] query, long groupMillis) {
    return query(query, groupMillis);
  }

  /**
   * Answers a roll call to the leader from the current state. No majority has confirmed the leader
   * or its time; the client does the former. A malformed request gets an error result.
   */
  default byte[] rollCall(byte[] request) {
    return new byte[0];
  }

  /**
   * The same from any thread, if that is quick and the state has applied {@code minIndex}. After an
   * empty result, {@link #rollCall} is called.
   */
  default Optional<byte[]> tryRollCall(byte[] request, long minIndex) {
    return Optional.empty();
  }

  /** Makes the state durable and returns the position that a restart would recover. */
  AppliedPosition flush();

  /**
   * Starts to make the state durable, without waiting for it.
   *
   * @return the position that a restart would recover now, thanks to earlier calls; never decreases
   */
  default AppliedPosition flushAsync() {
    return flush();
  }

  /**
   * Writes the state as durable files into {@code directory}, a new empty folder on the node's
   * disk, and returns its position.
   */
  AppliedPosition checkpoint(String directory);

  /**
   * Replaces the whole state by a checkpoint; durable on return. The files stay. After a crash
   * during the call, it may be repeated with the same checkpoint.
   *
   * @throws NoSpaceException the state is unchanged
   */
  void install(String directory);

  /**
   * The state's own time: the newest stamp of an applied entry, milliseconds since 1970; 0 before
   * the first.
   */
  long clockMillis();

  /** A hash of the whole replicated state, sessions included. */
  long stateHash();

  /**
   * A short reason why the state machine cannot serve clients; empty if it can. May be called from
   * any thread.
   */
  default Optional<String> outOfService() {
    return Optional.empty();
  }

  /** How much the state holds, for operators. May be called from any thread. */
  default Size size() {
    return new Size(0, 0);
  }

  /**
   * @param keys number of keys or other items
   * @param bytes of keys and values, without history and overhead
   */
  record Size(long keys, long bytes) {}

  /** What the state holds of transactions that span groups. May be called from any thread. */
  default Unfinished unfinished() {
    return Unfinished.NONE;
  }

  /**
   * @param locks number of locked keys
   * @param decisions number of committed transactions whose locks may not be resolved yet
   * @param lockedSinceMillis the group's time when the oldest lock was taken; 0 if there is none,
   *     or only the copy of another group's
   */
  record Unfinished(long locks, long decisions, long lockedSinceMillis) {
    public static final Unfinished NONE = new Unfinished(0, 0, 0);

    /** The primary lock of a large transaction may lock no key, and shows only by its age. */
    public boolean isEmpty() {
      return locks == 0 && decisions == 0 && lockedSinceMillis == 0;
    }
  }

  /**
   * Whether the command only makes the state smaller, so that it is accepted while the disk is
   * nearly full. Depends on nothing but the command; called from any thread.
   */
  default boolean freesSpace(byte[] command) {
    return false;
  }

  /**
   * Whether the command helps to make the state smaller, although it writes something, as a new
   * expiry does. A nearly full disk accepts it for less long than one that {@link #freesSpace}, so
   * that it cannot keep those out. Depends on nothing but the command; called from any thread.
   */
  default boolean leadsToSpace(byte[] command) {
    return false;
  }

  /**
   * Whether a command or query is accepted although it exceeds the group's limit on their size. It
   * must fit into a message between nodes. Depends on nothing but the request; called from any
   * thread.
   */
  default boolean acceptsLarge(byte[] request, boolean isCommand) {
    return false;
  }

  /** Whether {@link #screen} may answer any command now. Called from any thread, for each one. */
  default boolean screensCommands() {
    return false;
  }

  /**
   * The result with which the leader answers a client's command instead of proposing it; empty to
   * propose it. Only the leader asks, so it may depend on what is not replicated. The result must
   * tell the client that this copy of the command had no effect. Called from any thread.
   */
  default Optional<byte[]> screen(byte[] command, long groupMillis) {
    return Optional.empty();
  }

  /** The next command that this state machine wants the leader to propose, if any. */
  Optional<Wake> wake();

  @Override
  void close();
}
