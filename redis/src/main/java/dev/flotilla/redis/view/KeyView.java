package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one database, with the writes of all earlier commands of the batch. Keys are named as
 * the client names them. Every method may throw {@link CommandError} if the caller lacks the right,
 * and {@link LimitExceeded}.
 */
public interface KeyView {
  /**
   * Null if the key is absent. A key that is not read yet seems absent too; the run is then
   * discarded, and repeated once all such keys have been read.
   */
  @Nullable Item get(ByteString key);

  /**
   * @throws CommandError {@code WRONGTYPE} if the key has another type
   */
  default @Nullable Item get(ByteString key, KeyType type) {
    Item item = get(key);
    if (item != null && item.knownType() != type) {
      throw CommandError.wrongType();
    }
    return item;
  }

  /** Like {@link #get}, for a command that does not need the value, which may be large. */
  default @Nullable ItemSummary peek(ByteString key) {
    Item item = get(key);
    return item == null
        ? null
        : new ItemSummary(item.type(), item.value().size(), item.expiresAtMillis());
  }

  /**
   * Creates the key or replaces it, with all its parts. It needs no read.
   *
   * @param expiresAtMillis 0 = never; any other time up to {@link #now} deletes the key
   */
  void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis);

  /**
   * Changes the value and keeps the expiry and the parts. An absent key is created without expiry.
   *
   * @throws CommandError {@code WRONGTYPE} if the key has another type
   */
  void update(ByteString key, KeyType type, ByteString value);

  /**
   * Does nothing to an absent key.
   *
   * @param expiresAtMillis 0 = never; any other time up to {@link #now} deletes the key
   */
  void expire(ByteString key, long expiresAtMillis);

  /** Removes the key with its parts, and tells whether it was present. */
  boolean delete(ByteString key);

  /**
   * A part of a key.
   *
   * @param number 1 or more
   * @return empty if there is no such part. Null if it is not read yet: ask for the other parts
   *     that are needed, and then throw {@link NotReadYet#INSTANCE}.
   */
  @Nullable ByteString part(ByteString key, long number);

  /**
   * A part that repeats the stamp in its bytes 1 to 8, big-endian. It may come from the cache.
   *
   * @return null if it is not read yet
   * @throws StaleRead if it is absent or has another stamp
   */
  @Nullable ByteString part(ByteString key, long number, long stamp);

  /** Like {@link #prefetchPart(ByteString, long)}, unless the part is in the cache. */
  void prefetchPart(ByteString key, long number, long stamp);

  /** Reads the part too if anything else has to be read. It never causes a new run. */
  void prefetchPart(ByteString key, long number);

  /**
   * Writes a part of a key that is present, or that this command then creates by {@link #update}.
   * The command must also update the key's value.
   *
   * @param before the part as it is now, or empty if it is new. Only the difference is sent.
   * @param after not empty
   */
  void putPart(ByteString key, long number, ByteString before, ByteString after);

  void deletePart(ByteString key, long number);

  /** A random number for a page that is written. It differs in each run. */
  long newStamp();

  /** The groups' time in milliseconds since 1970. It stands still during a run. */
  long now();

  default JobLimits limits() {
    return JobLimits.ORDINARY;
  }

  /**
   * Lets a large job wait for a part that it lacks. The part does not stay in the job's memory, so
   * a command can pass a collection of any size.
   *
   * @param window gives the numbers to read: this one, and those that are needed next
   */
  default void streamParts(ByteString key, long number, long stamp, Supplier<List<Long>> window) {}

  /**
   * Replaces a key with a copy of a collection that does not expire, and leaves the reading of its
   * parts to the commit. Returns false unless the job is large.
   */
  default boolean copyUnread(ByteString key, Item item, KeyView target, ByteString targetKey) {
    return false;
  }
}
