package dev.flotilla.raft.fsm;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A replicated state machine. The state is a deterministic function of the log: replicas that
 * applied the same entries have the same {@link #stateHash()}, whatever their clocks, storage
 * engines and restarts. Time enters only as group time, the replicated wall clock with which the
 * leader timestamps entries.
 *
 * <p>An invalid command gets an error result, never an exception. Exceptions mean:
 *
 * <ul>
 *   <li>{@link NoSpaceException}: the disk is full. The call is repeated later.
 *   <li>{@link StateStorageException}: after a temporary error, the node closes the state machine
 *       and opens it again. Otherwise the process ends. If the state is damaged, the next start
 *       sets it aside and opens the state machine in an empty directory.
 *   <li>Any other: a fault of the replica, which stops (hazard H30 in docs/internals/hazards.md).
 * </ul>
 */
public interface StateMachine extends AutoCloseable {
  /** Stands for a result that {@link #apply(List, long)} had no room or no use for. */
  byte[] DROPPED_RESULT = new byte[0];

  /** Compares with {@link #DROPPED_RESULT} by identity, because a real result may be empty. */
  @SuppressWarnings("ReferenceEquality")
  static boolean isDropped(byte[] result) {
    return result == DROPPED_RESULT;
  }

  /** Returns the last applied position. After a restart, this is that of the durable state. */
  AppliedPosition applied();

  /**
   * Applies entries that follow {@link #applied()} without a gap. All effects of one call, the
   * applied position included, become visible together and later durable together (hazard H36).
   *
   * @return for each entry the results of its commands, in order
   * @throws NoSpaceException no entry was applied
   */
  List<List<byte[]>> apply(List<CommittedEntry> entries);

  /**
   * Like {@link #apply(List)}, but may return {@link #DROPPED_RESULT} in place of large results
   * that exceed {@code maxResultBytes} together. A page of small commands can return far more than
   * the heap holds. With a limit of 0, nobody waits for the results, and all may be dropped.
   */
  default List<List<byte[]>> apply(List<CommittedEntry> entries, long maxResultBytes) {
    return apply(entries);
  }

  /**
   * Answers a query from the current state. A malformed query gets an error result.
   *
   * @param groupMillis the group's time for this query, milliseconds since 1970. The later of this
   *     and {@link #clockMillis} is used, because that clock advances only with writes
   */
  byte[] query(byte[] query, long groupMillis);

  /** Answers a client's query. A state machine that reports times overrides this method. */
  default byte[] query(byte[] query, QueryTime time) {
    return query(query, time.expiryMillis());
  }

  /** Answers a query that comes from a node instead of a client, and so may be privileged. */
  default byte[] queryOwn(byte[] query, long groupMillis) {
    return query(query, groupMillis);
  }

  /**
   * Answers a roll call, in which a caching client asks the leader which keys have changed. Unlike
   * for a linearizable query, the node has not confirmed its leadership or its time with a quorum.
   * The client confirms the leadership itself, by asking a majority of the voters for their terms.
   * A malformed request gets an error result.
   */
  default byte[] rollCall(byte[] request) {
    return new byte[0];
  }

  /**
   * Answers a roll call from any thread, if that can be done quickly and the state has applied
   * {@code minIndex} or is not needed. If the result is empty, the node falls back to {@link
   * #rollCall}.
   *
   * @param groupMillis the group's time, which no quorum has confirmed
   */
  default Optional<byte[]> tryRollCall(byte[] request, long minIndex, long groupMillis) {
    return Optional.empty();
  }

  /**
   * Returns whether reads wait for the disk, so that {@link #prefetch} and {@link #prefetchQuery}
   * are worth calling. Called from any thread.
   */
  default boolean readsAreSlow() {
    return false;
  }

  /**
   * Starts loading what these entries will probably read, without waiting for it. The entries need
   * not be committed, and the call affects no result.
   */
  default void prefetch(List<CommittedEntry> entries) {}

  /**
   * Starts loading what a query will probably read. Other work overtakes the query until the future
   * completes, on any thread.
   */
  default CompletableFuture<?> prefetchQuery(byte[] query, boolean isRollCall) {
    return CompletableFuture.allOf();
  }

  /**
   * Returns whether a write to the disk was put off, because it would have made clients wait. If no
   * further entry follows soon, the node calls {@link #finishDeferredWrite}.
   */
  default boolean hasDeferredWrite() {
    return false;
  }

  default void finishDeferredWrite() {}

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
   * Writes the state as durable files into {@code directory}, a new empty directory on the node's
   * disk, and returns its position.
   */
  AppliedPosition checkpoint(String directory);

  /** Like {@link #checkpoint}, but leaves the slow part to another thread. */
  default PendingCheckpoint startCheckpoint(String directory) {
    return new PendingCheckpoint(checkpoint(directory), () -> {});
  }

  /**
   * A checkpoint whose content is fixed, but whose files may be incomplete.
   *
   * @param finish returns once the files are durable; runs on any thread. It throws what {@link
   *     #checkpoint} would, or a {@link java.util.concurrent.CancellationException} if the state
   *     was replaced or closed first
   */
  record PendingCheckpoint(AppliedPosition position, Runnable finish) {}

  /**
   * Replaces the whole state by a checkpoint; durable on return. The checkpoint's files are left in
   * place. After a crash during the call, the call may be repeated with the same checkpoint.
   *
   * @throws NoSpaceException the state is unchanged
   */
  void install(String directory);

  /** Returns the latest timestamp of any applied entry in milliseconds since 1970, or else 0. */
  long clockMillis();

  /** Returns a hash of the whole replicated state, including the retry sessions. */
  long stateHash();

  /**
   * Returns a short reason why the state machine cannot serve clients; empty if it can. May be
   * called from any thread.
   */
  default Optional<String> outOfService() {
    return Optional.empty();
  }

  /** Returns the size of the state, for monitoring. May be called from any thread. */
  default Size size() {
    return new Size(0, 0);
  }

  /**
   * Returns how long the storage has made writes wait in the last 30 seconds. May be called from
   * any thread.
   */
  default long recentStallMillis() {
    return 0;
  }

  /** The number of a state's keys or items, and their bytes without history and overhead. */
  record Size(long keys, long bytes) {}

  /** Returns statistics on unfinished two-phase commits. May be called from any thread. */
  default Unfinished unfinished() {
    return Unfinished.NONE;
  }

  /**
   * Statistics on unfinished transactions that span several groups.
   *
   * @param locks the number of locked keys
   * @param decisions the number of committed transactions whose locks may not be resolved yet
   * @param lockedSinceMillis the group time at which the oldest lock in a slot that this group owns
   *     was taken, or 0 if there is none. During a slot migration, a group may also store locks of
   *     slots that it does not own
   * @param ordinaryLockedSinceMillis the same, without transactions that span several log entries
   */
  record Unfinished(
      long locks, long decisions, long lockedSinceMillis, long ordinaryLockedSinceMillis) {
    public static final Unfinished NONE = new Unfinished(0, 0, 0);

    public Unfinished(long locks, long decisions, long lockedSinceMillis) {
      this(locks, decisions, lockedSinceMillis, lockedSinceMillis);
    }

    /**
     * Returns whether nothing is unfinished. The lock time is checked too, because a transaction
     * that spans several log entries is recorded in a slot before it has locked any key.
     */
    public boolean isEmpty() {
      return locks == 0 && decisions == 0 && lockedSinceMillis == 0;
    }
  }

  /**
   * Returns whether the command only makes the state smaller, so that it is accepted while the disk
   * is nearly full. Depends on nothing but the command; called from any thread.
   */
  default boolean freesSpace(byte[] command) {
    return false;
  }

  /**
   * Returns whether the command writes something but eventually shrinks the state, as setting a TTL
   * does. As the disk fills up, such commands are refused earlier than those for which {@link
   * #freesSpace} is true, so that they cannot crowd those out. Depends only on the command; called
   * from any thread.
   */
  default boolean leadsToSpace(byte[] command) {
    return false;
  }

  /**
   * Returns whether a command or query is accepted although it exceeds the group's limit on request
   * size. The request must still fit into a message between nodes. Depends on nothing but the
   * request; called from any thread.
   */
  default boolean acceptsLarge(byte[] request, boolean isCommand) {
    return false;
  }

  /**
   * Returns whether commands must currently be passed to {@link #screen}. Called for every command,
   * from any thread.
   */
  default boolean screensCommands() {
    return false;
  }

  /**
   * Filters a client's command before it is proposed. Returns a result to send instead of proposing
   * the command, or empty to propose it. Only the leader calls this method, so the decision may
   * depend on unreplicated state. The result must tell the client that this attempt had no effect.
   * Called from any thread.
   */
  default Optional<byte[]> screen(byte[] command, long groupMillis) {
    return Optional.empty();
  }

  /**
   * Returns what the leader proposes for a client's command while the group's time is ahead of the
   * nodes' wall clocks. Replicas read no clock, so a command that has a time of the wall clock must
   * carry the difference. Depends on nothing but the arguments.
   */
  default ByteString withTimeAhead(ByteString command, long aheadMillis) {
    return command;
  }

  /** Returns the next command that this state machine wants the leader to propose, if any. */
  Optional<Wake> wake();

  @Override
  void close();
}
