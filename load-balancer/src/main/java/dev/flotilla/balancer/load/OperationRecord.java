package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * An operation that has ended. It is a view of what its protocol holds anyway, so it costs no copy,
 * and is valid only during {@link OperationListener#ended}. It gives no value away.
 */
public interface OperationRecord {
  /** The {@link #keyspace} of keys that are spread over the groups by their slots. */
  int SHARDED = 0;

  /** The same for the beginning of a range of such keys, which has no slot. */
  int SHARDED_RANGE = -1;

  CallerProtocol protocol();

  /** From a fixed set of names, such as {@code get} or {@code client|list}. */
  String command();

  boolean writes();

  /** Null if the caller has not logged in. */
  @Nullable String user();

  /** The caller's, without a port. */
  String address();

  /** The address with its port, if the protocol has lasting connections. */
  default String connection() {
    return address();
  }

  /** What the caller has named its connection; empty = nothing. */
  default String connectionName() {
    return "";
  }

  /** The number of words of a Redis command, with its name; 0 in other protocols. */
  default int arguments() {
    return 0;
  }

  /** The digest of its script, or the name of its function; null = it runs none. */
  default @Nullable String script() {
    return null;
  }

  /** The id of the group whose ordered keys it uses, or one of the constants. */
  int keyspace();

  int keyCount();

  /** The stored name of a key is {@link #keyPrefix} and then this. */
  ByteString key(int index);

  default ByteString keyPrefix() {
    return ByteString.EMPTY;
  }

  /** Whether its keys have been counted with earlier operations, as those of an EXEC have. */
  default boolean repeatsKeys() {
    return false;
  }

  /** About the size of the request. */
  long receivedBytes();

  /** About the size of the answer. */
  long sentBytes();

  OperationOutcome outcome();

  /** The code of its error, such as {@code NO_LEADER}; empty if it is OK. */
  String error();

  /** On the clock of {@link System#nanoTime}. */
  long endNanos();

  /** How long it took, without the wait of a blocking command. */
  long nanos();

  /** Where that time went. This allocates. */
  TimeSpent timeSpent();

  /** What its protocol has attached to the request, such as a trace; null = nothing. */
  default @Nullable Object context() {
    return null;
  }
}
