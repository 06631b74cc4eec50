package dev.flotilla.redis.view;

/**
 * The schema of one B+tree of a Redis collection type: its ordering, and the allowed lengths of the
 * keys and values in its leaves.
 */
public record TreeSchema(Order order, Length key, Length value) {
  /** The ordering of the elements in a tree. */
  public enum Order {
    /** Entries have no keys and are addressed by their index, as in a list. */
    POSITION,
    /** Each leaf covers a range of key hashes. Within a leaf, entries are in insertion order. */
    HASH,
    KEY
  }

  /** An inclusive range of lengths in bytes. */
  public record Length(int min, int max) {
    static final Length NONE = exactly(0);
    static final Length ANY = atLeast(0);

    static Length exactly(int bytes) {
      return new Length(bytes, bytes);
    }

    static Length atLeast(int bytes) {
      return new Length(bytes, Integer.MAX_VALUE);
    }

    public boolean allows(int bytes) {
      return bytes >= min && bytes <= max;
    }
  }
}
