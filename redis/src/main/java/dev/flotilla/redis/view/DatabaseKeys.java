package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All keys of one database. A list shows the writes of its batch, but no commit checks it. Like a
 * key, a list that is not read yet seems empty, and the run is then discarded.
 */
public interface DatabaseKeys {
  /**
   * @param cursor 0 = there are no further keys
   */
  record Page(long cursor, List<ByteString> names) {}

  /**
   * @param type the name of the only type to list; null = all
   * @param cursor of the previous page; 0 = begin at the first key
   * @param limit how many keys to look at
   */
  Page scan(ByteString pattern, @Nullable ByteString type, long cursor, int limit);

  List<ByteString> matching(ByteString pattern);

  /**
   * The first keys with a prefix, in the order of their bytes. They are fewer than the limit only
   * if there are no more.
   *
   * @param from the least name to list
   * @throws NotReadYet instead of seeming empty
   */
  List<ByteString> first(ByteString prefix, ByteString from, int limit);

  long count();

  /** Deletes all keys. */
  void clear();
}
