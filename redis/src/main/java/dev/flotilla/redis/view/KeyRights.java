package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;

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

  boolean mayRead(ByteString key);

  boolean mayRead(KeyInterval keys);

  boolean mayWrite(ByteString key);

  boolean mayWrite(KeyInterval keys);
}
