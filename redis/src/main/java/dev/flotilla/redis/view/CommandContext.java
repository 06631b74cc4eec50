package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The execution context of a Redis command, which is also the {@link KeyView} of the selected
 * database. A command may be executed several times: a <i>run</i> that needs unloaded data or
 * conflicts with another write is discarded and repeated. A <i>job</i> is the unit that commits
 * atomically: a single command, a MULTI or a script.
 */
public interface CommandContext extends KeyView {
  int DATABASES = 16;

  int database();

  /** Returns the view of another database, from 0 to 15, as needed by COPY. */
  KeyView inDatabase(int number);

  /** Returns the operations that list, count or delete all keys of a database. */
  DatabaseKeys keyspace(int database);

  /** Selects a database for the rest of the MULTI or script. */
  void select(int database);

  /** Records the current revisions of these keys for the connection, as WATCH requires. */
  void watch(List<ByteString> keys);

  /**
   * Returns the view of the internal keys, such as {@code scripts/SHA}, which are stored under the
   * prefix {@code redis/}. Access needs no permissions, and a concurrent change of such a key is a
   * conflict only if this run both reads and writes it.
   */
  KeyView internalKeys();

  /**
   * Returns a generator that yields the same numbers in each run of a command, so that a rerun
   * picks the elements whose data the previous run requested.
   */
  RandomGenerator random();

  /** Returns the maximum size of one record, and so of a field or a member. */
  int maxValueBytes();

  /**
   * Returns whether this run will be discarded because it needed data that is not loaded yet.
   * Continuing is useful as long as that discovers more keys to load.
   */
  boolean isDiscarded();

  /**
   * Returns an estimate of {@link #now} that may be slightly ahead, and must not appear in a reply.
   * The exact time arrives only with a read from the cluster, so the estimate saves that read if
   * the balancer has cached all of the run's keys.
   */
  default long approximateNow() {
    return now();
  }

  /** Returns the time at which one of the {@link #internalKeys} was read from its group. */
  default long readTimeOf(ByteString internalKey) {
    return now();
  }

  /**
   * Returns the current time of the key's own Raft group, which determines when the key's hash
   * fields expire. That time is {@link #aheadOf ahead of} the wall clock after a jump of the nodes'
   * clocks.
   */
  long clockOf(ByteString key);

  /**
   * Returns whether {@link #clockOf} has reached a deadline. A deadline far in the future needs no
   * read from the cluster.
   */
  boolean isDue(ByteString key, long deadlineMillis);

  /**
   * Runs the write that expires a key's hash fields, before the command itself modifies that key.
   * Even a read-only command may call this method: the write needs no permissions, and is allowed
   * on a full disk.
   */
  void expireFields(ByteString key, Runnable write);

  /**
   * Runs a command on behalf of a script. A SELECT stays in effect until the script ends. Errors
   * are returned with the messages that Redis uses in scripts, including those for an unknown
   * command, a wrong arity and a command that scripts may not use. A command that needs an unloaded
   * page of a collection also returns an error, and the run is discarded.
   *
   * @param readOnly whether to reject commands that write
   * @throws RunAborted if the whole run must end; the script must not catch it
   */
  Reply call(List<ByteString> arguments, boolean readOnly);

  /** Writes a line of {@code redis.log} when the job ends, unless this run is repeated. */
  void log(int level, String text);

  /** Returns whether the client may access a command's keys, or null for an unknown command. */
  @Nullable Boolean permits(List<ByteString> arguments);

  /**
   * Throws {@code NOPERM} unless the client may write this {@linkplain #internalKeys internal} key,
   * for a command whose change to it affects all clients.
   */
  void requireInternalWrite(ByteString key);

  /** Checks the read permission for an internal key, for a command that reveals its content. */
  void requireInternalRead(ByteString key);

  /**
   * Throws {@code NOPERM} if one of the client's roles is denied mass deletion. Must be called
   * before the command deletes anything.
   */
  void checkMassDeletionAllowed(String command);

  /** Records a flush in the audit log before this run commits. A discarded run logs nothing. */
  void auditMassDeletion(String operation);

  /** Returns the client's user name, or an empty string if it has not authenticated. */
  String user();

  /** Returns whether scripts must run without being stored for EVALSHA, as on a full disk. */
  boolean storesNoScripts();

  /** Lets the running script add data although a disk is nearly full. */
  void allowOnFullDisk();

  /** Returns the total size of the values and pages read or written, as a measure of work. */
  long bytesTouched();

  /**
   * Accounts for work that {@link #bytesTouched} would not reflect, such as sorting, as an
   * equivalent number of bytes. An expensive command is thereby moved off the threads that short
   * commands share.
   */
  void chargeWork(long bytes);

  /**
   * Returns whether the job runs on a thread for short jobs. A script that executes many
   * instructions or needs much memory must then throw {@link NeedsMoreTime}.
   */
  boolean isOnShortTaskThread();

  /** Returns whether the command may block, which it may not in a MULTI or a script. */
  boolean mayBlock();

  /** Returns whether the command is being rerun after it has blocked. */
  boolean isRetry();

  /**
   * Reports that a blocking command has found nothing. The handler must return the result. In a
   * MULTI or a script, the reply is {@code onTimeout}; otherwise the command blocks, and runs again
   * when one of the keys changes.
   *
   * @param timeoutMillis the timeout, or 0 to wait indefinitely
   * @param retryArguments the arguments for later runs, which differ from the original ones where
   *     XREAD has resolved {@code $}
   */
  Reply block(
      List<ByteString> keys, long timeoutMillis, Reply onTimeout, List<ByteString> retryArguments);

  /**
   * Blocks like {@link #block}, on behalf of a member of a consumer group. The members of one group
   * are served in order, and also run again when a key is deleted.
   */
  Reply blockInConsumerGroup(
      ByteString group,
      List<ByteString> keys,
      long timeoutMillis,
      Reply onTimeout,
      List<ByteString> retryArguments);

  /** Publishes a message if this run commits, and returns how many subscribers get it. */
  long publish(ByteString channel, ByteString message, boolean isSharded);

  /**
   * Adds a keyspace notification for a key that the command modifies. A command may also be
   * registered with a default event for every key that it changes, which is sent first.
   */
  void notifyKeyEvent(ByteString key, KeyEvent event);

  /** Returns a read-only view of the Pub/Sub subscriptions of all balancers. */
  Channels channels();

  /** Returns whether the client has permission to read a key, given by its stored name. */
  boolean mayRead(ByteString stored);

  /** Returns the reading of the balancer's monotonic clock. */
  long nanoTime();
}
