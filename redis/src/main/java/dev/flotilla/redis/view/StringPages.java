package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueLimits;
import java.util.Map;

/**
 * One command's access to a string in pages of {@link ValueLimits#STRING_PAGE_BYTES}, which count
 * from 0. Only the pages in use are loaded, and the commit sends only the changed bytes.
 */
public interface StringPages {
  boolean exists();

  int size();

  /**
   * Returns a page, which is short or empty where only zeros follow. A page that is not loaded yet
   * is empty too; the run is then discarded, and repeated once it has been loaded.
   */
  ByteString page(int number);

  /** Counts bytes that the command has read against its time limit. */
  void countRead(int bytes);

  /** Returns whether {@link #page} has returned a page that is not loaded yet. */
  boolean hasMissingPages();

  /**
   * Pads the string with zeros and replaces pages, which must have been read and not have become
   * shorter. The key keeps its expiry, and is created if it is absent.
   */
  void save(int newSize, Map<Integer, ByteString> changed);
}
