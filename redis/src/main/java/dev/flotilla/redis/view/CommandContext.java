package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A command's surroundings. It is also the view of the selected database. */
public interface CommandContext extends KeyView {
  int DATABASES = 16;

  /** The number of the selected database. */
  int database();

  /**
   * Another database, as for COPY.
   *
   * @param number from 0 to 15
   */
  KeyView inDatabase(int number);

  /** The keys of a database as a whole. */
  DatabaseKeys keyspace(int database);

  /** Selects a database for the rest of the MULTI or script. */
  void select(int database);

  /** Tells the session the present revisions of these keys. */
  void watch(List<ByteString> keys);

  /**
   * The port's own keys, such as {@code scripts/SHA}, which are stored below {@code redis/}. They
   * need no rights, and the commit checks only those that were read and then written.
   */
  KeyView internal();

  /** Gives the same numbers in each run of a command, so that it picks what it has asked for. */
  RandomGenerator random();

  /** The most bytes that a string or an element may have. */
  int maxValueBytes();

  /**
   * Whether something was not read yet, so that this run is discarded. Going on is useful as long
   * as it finds further keys to read.
   */
  boolean isDiscarded();

  /**
   * About {@link #now}, or a little later. It spares a batch on guesses its read, but no reply may
   * show it.
   */
  default long roughNow() {
    return now();
  }

  /** The time of a key's own group, which decides when the key's fields expire. */
  long clockOf(ByteString key);

  /** Whether {@link #clockOf} has reached a deadline. A distant deadline needs no read. */
  boolean isDue(ByteString key, long deadlineMillis);

  /**
   * Runs the write that expires fields of a key, before the command itself changes that key. Even a
   * read may do so: the write needs no rights, and passes a full disk.
   */
  void expireFields(ByteString key, Runnable write);

  /**
   * For a command whose level depends on its arguments.
   *
   * @throws CommandError that says what to run, if the cluster's level is lower
   */
  void requireLevel(int level, String subject);

  /** The release of Redis that the port announces. */
  RedisRelease release();

  /**
   * Runs a command for a script, which may also be SELECT; that lasts until the script ends.
   * Errors, among them an unknown command, a wrong arity and a command that scripts may not use,
   * are returned in Redis's words for scripts. A command that lacks a part returns an error too,
   * and the run is discarded.
   *
   * @param readOnly refuses commands that write
   * @throws RunAborted which the script must let pass
   */
  Reply call(List<ByteString> arguments, boolean readOnly);

  /** Whether the caller has the rights for the keys that a command names; null if it is unknown. */
  @Nullable Boolean permits(List<ByteString> arguments);

  /**
   * For a command whose effect on one of the port's own keys concerns all callers.
   *
   * @throws CommandError {@code NOPERM} unless the caller may write that key
   */
  void requireInternalWrite(ByteString key);

  /** The same for a command that reveals such a key. */
  void requireInternalRead(ByteString key);

  /**
   * Checks that the caller may flush. Call it before the command deletes anything.
   *
   * @throws CommandError {@code NOPERM} if a role of the caller is denied mass deletion
   */
  void requireMassDeletion(String command);

  /** Logs a flush before this run commits. A run that is discarded logs nothing. */
  void auditMassDeletion(String operation);

  /** See {@link KeyRights#user}. */
  String user();

  /** Whether scripts must run without being stored, as on a full disk. */
  boolean storesNoScripts();

  /** Lets the running script add data although a disk is nearly full. */
  void allowOnFullDisk();

  /** The bytes of values and parts that were handed out or written, as a measure of work. */
  long bytesTouched();

  /**
   * Announces work that the bytes of the keys do not show, such as sorting. It counts like so many
   * bytes, so a long command leaves the threads that short ones share.
   */
  void charge(long bytes);

  /** Whether a script that needs many steps or much memory must throw {@link NeedsMoreTime}. */
  boolean mustBeBrief();

  /** False in a MULTI or a script. */
  boolean mayBlock();

  boolean inScript();

  /** Whether the command has blocked before. */
  boolean isRetry();

  /**
   * Says that a blocking command has found nothing. The handler returns the result. In a MULTI or a
   * script that is {@code onTimeout}; otherwise the command runs again when a key changes.
   *
   * @param timeoutMillis 0 = no limit
   * @param again the arguments for later runs, which differ where XREAD has resolved {@code $}
   */
  Reply block(List<ByteString> keys, long timeoutMillis, Reply onTimeout, List<ByteString> again);

  /**
   * Like {@link #block}, for a member of a consumer group. Those of one group take turns, and run
   * again also when a key goes.
   */
  Reply blockInGroup(
      ByteString group,
      List<ByteString> keys,
      long timeoutMillis,
      Reply onTimeout,
      List<ByteString> again);

  /**
   * Sends a message if this run commits.
   *
   * @return the number of this balancer's subscribers that it will reach
   */
  long publish(ByteString channel, ByteString message, boolean isSharded);

  /** Adds a keyspace notification for a key that the command changes, after that of its row. */
  void report(ByteString key, KeyEvent event);

  Channels channels();

  /** Whether the caller has the right to read a channel. */
  boolean maySubscribe(ByteString channel);

  /**
   * The size of the data that the job works on: its arguments, the keys that it has listed or used,
   * and its writes. A loop over the same keys does not raise it. It takes linear time to compute.
   */
  long dataBytes();
}
