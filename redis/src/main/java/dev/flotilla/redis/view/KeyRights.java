package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import java.util.List;

/** What a caller may do. Keys have their prefix, such as {@code redis/0/}. Immutable. */
public interface KeyRights {
  KeyRights ALL =
      new KeyRights() {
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

  /** The caller's name, for the limits that hold for each user. Empty if it has not logged in. */
  default String user() {
    return "";
  }

  /** Whether the audit log wants the keys that the caller writes, or else those that it reads. */
  default boolean isAudited(boolean write) {
    return false;
  }

  /**
   * Logs keys that a command has used without naming them. Returns false if the audit log cannot be
   * written, in which case the command must not take effect.
   */
  default boolean audit(String command, List<ByteString> keys) {
    return true;
  }

  /** Returns whether the caller may flush the databases and libraries that it may write. */
  default boolean mayMassDelete() {
    return true;
  }

  /** Logs a flush before it takes effect. Returns false as {@link #audit} does. */
  default boolean auditMassDeletion(String operation) {
    return true;
  }

  boolean mayRead(ByteString key);

  boolean mayRead(KeyInterval keys);

  boolean mayWrite(ByteString key);

  boolean mayWrite(KeyInterval keys);
}
