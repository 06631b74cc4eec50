package dev.flotilla.redis.view;

/** One tree of a type: what orders it, and how long the key and the value of a leaf's entry are. */
public record TreeForm(Order order, Length key, Length value) {
  /** What decides the place of an element in its tree. */
  public enum Order {
    POSITION,
    /** Leaves divide the keys' hashes between them. Within a leaf the oldest entry comes first. */
    HASH,
    KEY
  }

  /** In bytes. Both ends are included. */
  public record Length(int least, int most) {
    static final Length NONE = exactly(0);
    static final Length ANY = atLeast(0);

    static Length exactly(int bytes) {
      return new Length(bytes, bytes);
    }

    static Length atLeast(int bytes) {
      return new Length(bytes, Integer.MAX_VALUE);
    }

    public boolean allows(int bytes) {
      return bytes >= least && bytes <= most;
    }
  }
}
