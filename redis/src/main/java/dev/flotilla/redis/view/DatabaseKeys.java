package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists, counts or deletes all keys of one Redis database on behalf of a command. A listing
 * reflects the uncommitted writes of earlier commands in the batch. In a MULTI or script it is
 * atomic with the rest, and otherwise each call but {@link #scan} and {@link #first} is one
 * instant. A listing that is not loaded yet appears empty, and the command is rerun.
 */
public interface DatabaseKeys {
  /** One page of a scan, with the cursor for the next page, or 0 if there are no more keys. */
  record Page(long cursor, List<ByteString> names) {}

  /**
   * Examines the next {@code limit} keys from {@code cursor}, which starts at 0, and returns those
   * that match a glob pattern and, unless it is null, a type's name.
   */
  Page scan(ByteString pattern, @Nullable ByteString type, long cursor, int limit);

  List<ByteString> matching(ByteString pattern);

  /**
   * Returns the first {@code limit} keys with a prefix in byte order, starting at {@code from}, or
   * fewer if there are no more. Throws {@link NotReadYet} if the listing is not loaded yet.
   */
  List<ByteString> first(ByteString prefix, ByteString from, int limit);

  /** Returns some key, or null if there is none. Throws like {@link #first}. */
  @Nullable ByteString any();

  long count();

  /** Deletes all keys. */
  void clear();
}
