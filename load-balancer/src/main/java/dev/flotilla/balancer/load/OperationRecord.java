package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A finished client operation, as reported to the load statistics, the slow log and tracing. The
 * record is a zero-copy view of the protocol's own request object, and is valid only during {@link
 * OperationListener#onOperationEnd}. It exposes keys but never values.
 */
public interface OperationRecord {
  /**
   * The {@link #keyspace} value for keys that are distributed over the groups by hash slot, as all
   * are except those of the etcd API.
   */
  int SHARDED = 0;

  /**
   * The {@link #keyspace} value for a range of sharded keys. The reported key is the range's start,
   * and has no slot.
   */
  int SHARDED_RANGE = -1;

  CallerProtocol protocol();

  /**
   * Returns the command's name, which comes from a fixed set, such as {@code get} or {@code
   * client|list}.
   */
  String command();

  boolean writes();

  /** Returns the caller's user name, or null if the caller is not authenticated. */
  @Nullable String user();

  /** Returns the caller's IP address, without a port. */
  String address();

  /**
   * Returns the caller's address, including the port if the protocol has long-lived connections.
   */
  default String connection() {
    return address();
  }

  /** Returns the name that the client has given its connection, or an empty string. */
  default String connectionName() {
    return "";
  }

  /**
   * Returns the number of arguments of a Redis command, including its name, or 0 for other
   * protocols.
   */
  default int argumentCount() {
    return 0;
  }

  /**
   * Returns the digest of the script or the name of the function that the operation runs, or null
   * if there is none.
   */
  default @Nullable String script() {
    return null;
  }

  /**
   * Returns where the keys are stored: for the etcd API, whose keys are not sharded, the id of
   * their Raft group; otherwise {@link #SHARDED} or {@link #SHARDED_RANGE}.
   */
  int keyspace();

  int keyCount();

  /**
   * Returns a key as the client sent it. The stored key is {@link #keyPrefix} followed by this
   * value.
   */
  ByteString key(int index);

  /** Returns the prefix that the protocol adds to its keys, such as that of a Redis database. */
  default ByteString keyPrefix() {
    return ByteString.EMPTY;
  }

  /**
   * Returns whether the keys were already counted for earlier operations, as an EXEC's keys are for
   * its queued commands.
   */
  default boolean keysAlreadyCounted() {
    return false;
  }

  /** Returns the approximate size of the request. */
  long receivedBytes();

  /** Returns the approximate size of the response. */
  long sentBytes();

  /**
   * Returns the approximate bytes that the operation's scripts read, by stored key. A script may
   * read keys that the operation does not declare.
   */
  default Map<ByteString, Long> scriptReads() {
    return Map.of();
  }

  OperationOutcome outcome();

  /**
   * Returns the error code, such as {@code NO_LEADER}, or an empty string if the operation
   * succeeded.
   */
  String error();

  /** Returns the {@link System#nanoTime} at which the operation finished. */
  long endNanos();

  /**
   * Returns the operation's duration, excluding the time for which a blocking command was blocked.
   */
  long nanos();

  /**
   * Returns the duration broken down by phase, such as queueing or committing. This method
   * allocates.
   */
  TimeSpent timeSpent();

  /**
   * Returns the object that the protocol has attached to the request, such as a trace context, or
   * null.
   */
  default @Nullable Object context() {
    return null;
  }
}
