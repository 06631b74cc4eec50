package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists, counts or deletes all keys of one Redis database on behalf of a command. Commands run in
 * batches, each of which commits as one optimistic transaction. A listing reflects the uncommitted
 * writes of earlier commands in the batch, but is not validated at commit. A listing that is not
 * loaded yet appears empty, and the command is rerun once it has been fetched.
 */
public interface DatabaseKeys {
  /**
   * One page of a scan.
   *
   * @param cursor the cursor for the next page, or 0 if there are no more keys
   */
  record Page(long cursor, List<ByteString> names) {}

  /**
   * Returns the next page of the keys that match a glob pattern.
   *
   * @param type the name of the only type to list, or null for all types
   * @param cursor the cursor of the previous page, or 0 to start at the first key
   * @param limit the number of keys to examine
   */
  Page scan(ByteString pattern, @Nullable ByteString type, long cursor, int limit);

  List<ByteString> matching(ByteString pattern);

  /**
   * Returns the first {@code limit} keys with a prefix, in byte order. Fewer are returned only if
   * there are no more.
   *
   * @param from the inclusive lower bound
   * @throws NotReadYet if the listing is not loaded yet, instead of returning an empty list
   */
  List<ByteString> first(ByteString prefix, ByteString from, int limit);

  long count();

  /** Deletes all keys. */
  void clear();
}
