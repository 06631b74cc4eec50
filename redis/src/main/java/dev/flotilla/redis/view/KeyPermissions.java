package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.util.List;

/**
 * A Redis client's permissions on keys, with hooks for the audit log. Keys include their database
 * prefix, such as {@code redis/0/}. Immutable.
 */
public interface KeyPermissions {
  KeyPermissions ALL =
      new KeyPermissions() {
        @Override
        public boolean mayRead(ByteString key) {
          return true;
        }

        @Override
        public boolean mayRead(KeyInterval keys) {
          return true;
        }

        @Override
        public boolean mayWrite(ByteString key) {
          return true;
        }

        @Override
        public boolean mayWrite(KeyInterval keys) {
          return true;
        }
      };

  /** Returns the user name, for per-user limits, or "" if the client has not authenticated. */
  default String user() {
    return "";
  }

  /** Returns whether the audit log records this client's writes, or else its reads. */
  default boolean isAudited(boolean write) {
    return false;
  }

  /**
   * Logs the keys that a command has accessed without declaring them in its arguments. Returns
   * false if the audit log cannot be written, in which case the command must not take effect.
   */
  default boolean audit(String command, List<ByteString> keys) {
    return true;
  }

  /** Returns whether the client may flush the databases and libraries that it may write. */
  default boolean mayMassDelete() {
    return true;
  }

  /**
   * Logs a flush before it takes effect. Returns false if the audit log cannot be written, in which
   * case the flush must not take effect.
   */
  default boolean auditMassDeletion(String operation) {
    return true;
  }

  boolean mayRead(ByteString key);

  boolean mayRead(KeyInterval keys);

  boolean mayWrite(ByteString key);

  boolean mayWrite(KeyInterval keys);
}
