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
  /** The {@link #keyspace} value for sharded keys, which all are except those of the etcd API. */
  int SHARDED = 0;

  /** The {@link #keyspace} value for a sharded range. The key is its start, and has no slot. */
  int SHARDED_RANGE = -1;

  CallerProtocol protocol();

  /** Returns the command's name from a fixed set, such as {@code get} or {@code client|list}. */
  String command();

  boolean writes();

  /** Returns the caller's user name, or null if the caller is not authenticated. */
  @Nullable String user();

  /** Returns the caller's IP address, without a port. */
  String address();

  /** Returns the caller's address, with the port if the protocol has long-lived connections. */
  default String connection() {
    return address();
  }

  /** Returns the name that the client has given its connection, or an empty string. */
  default String connectionName() {
    return "";
  }

  /** Returns a Redis command's number of arguments, including its name, or else 0. */
  default int argumentCount() {
    return 0;
  }

  /** Returns the digest of the script or the name of the function that is run, or null. */
  default @Nullable String script() {
    return null;
  }

  /** Returns the id of the keys' etcd group, or {@link #SHARDED} or {@link #SHARDED_RANGE}. */
  int keyspace();

  int keyCount();

  /** Returns a key as the client sent it. It is stored behind the {@link #keyPrefix}. */
  ByteString key(int index);

  /** Returns the prefix that the protocol adds to its keys, such as that of a Redis database. */
  default ByteString keyPrefix() {
    return ByteString.EMPTY;
  }

  /** Returns whether earlier operations counted the keys, as queued commands do for EXEC. */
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

  /** Returns the error code, such as {@code NO_LEADER}, or an empty string after a success. */
  String error();

  /** Returns the {@link System#nanoTime} at which the operation finished. */
  long endNanos();

  /** Returns the duration, excluding the time for which a blocking command was blocked. */
  long nanos();

  /** Returns the duration broken down by phase. This method allocates. */
  TimeSpent timeSpent();

  /** Returns what the protocol has attached to the request, such as a trace context, or null. */
  default @Nullable Object context() {
    return null;
  }
}
