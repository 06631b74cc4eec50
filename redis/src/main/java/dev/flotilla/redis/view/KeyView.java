package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A command's transactional view of one Redis database, which includes the uncommitted writes of
 * all earlier commands in the same batch. Keys have no database prefix. Every method may throw
 * {@link LimitExceeded}, or {@link CommandError} if the client lacks permission.
 *
 * <p>Data is loaded on demand: a run of a command that needs unloaded data is discarded and
 * repeated. A <i>part</i> is a numbered sub-record of a key, such as a page of a collection's
 * B+tree, and a <i>stamp</i> is a page's random version tag.
 */
public interface KeyView {
  /**
   * Returns a key's item, or null if the key is absent. A key that is not loaded yet also appears
   * absent; the run is then discarded, and repeated once all such keys have been loaded.
   */
  @Nullable Item get(ByteString key);

  /** Like {@link #get(ByteString)}, but throws {@code WRONGTYPE} if the key has another type. */
  default @Nullable Item get(ByteString key, KeyType type) {
    Item item = get(key);
    if (item != null && item.knownType() != type) {
      throw CommandError.wrongType();
    }
    return item;
  }

  /** Returns a key's metadata like {@link #get}, but without the value, which may be large. */
  default @Nullable ItemSummary peek(ByteString key) {
    Item item = get(key);
    return item == null
        ? null
        : new ItemSummary(item.type(), item.value().size(), item.expiresAtMillis());
  }

  /**
   * Opens an absent key or a {@link KeyType#STRING} for access to ranges. Returns null if the key
   * must be read by {@link #get}, as when it has another type or the batch has written all of it.
   */
  default @Nullable StringPages stringPages(ByteString key) {
    return null;
  }

  /**
   * Creates or replaces a key, discarding all its old parts, by a blind write. An expiration time
   * of 0 means none, and any other time up to {@link #now} deletes the key.
   */
  void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis);

  /**
   * Changes the value and keeps the expiry and the parts. An absent key is created without expiry.
   * Throws {@code WRONGTYPE} if the key has another type.
   */
  void update(ByteString key, KeyType type, ByteString value);

  /** Sets a key's expiration time as {@link #put} does, or does nothing if the key is absent. */
  void expire(ByteString key, long expiresAtMillis);

  /**
   * Gives a key that the batch has just overwritten a TTL that counts from the commit. Does nothing
   * and returns false unless that saves reading the clock.
   */
  default boolean expireAfterCommit(ByteString key, long ttlMillis) {
    return false;
  }

  /** Deletes a key with its parts, and returns whether it existed. */
  boolean delete(ByteString key);

  /**
   * Returns the part with this number (from 1), which is empty if it does not exist, or null if it
   * is not loaded yet. After null, the caller should request the other parts that it needs, and
   * then throw {@link NotReadYet#INSTANCE}.
   */
  @Nullable ByteString part(ByteString key, long number);

  /**
   * Returns the version of a part that has the given stamp in its bytes 1 to 8, big-endian, or null
   * if it is not loaded yet. The part may come from the balancer's cache of pages. Throws {@link
   * StaleRead} if the part is absent or has another stamp.
   */
  @Nullable ByteString part(ByteString key, long number, long stamp);

  /** Like {@link #prefetchPart(ByteString, long)}, unless this version is in the page cache. */
  void prefetchPart(ByteString key, long number, long stamp);

  /** Requests that a part be loaded if anything else has to be. This never causes another run. */
  void prefetchPart(ByteString key, long number);

  /**
   * Writes a part of a key that exists, or that this command then creates with {@link #update}. The
   * command must also update the key's value.
   *
   * @param before the current content, or empty if the part is new. Only the difference is sent.
   * @param after the new content, which must not be empty
   */
  void putPart(ByteString key, long number, ByteString before, ByteString after);

  void deletePart(ByteString key, long number);

  /**
   * Offers the decoded form of a part that was just written to the batch's next commands. Returns
   * whether it was accepted, in which case the caller must no longer use it.
   */
  default boolean offerDecoded(ByteString part, Object decoded) {
    return false;
  }

  /** Removes and returns what was offered with this instance of a part, or returns null. */
  default @Nullable Object takeDecoded(ByteString part) {
    return null;
  }

  /** Returns a random stamp for a page that is being written. Stamps differ between runs. */
  long newStamp();

  /**
   * Returns the current time in epoch milliseconds, as reported by the Raft groups rather than by
   * this machine. The time is constant during a run.
   */
  long now();

  /**
   * Returns how far the time of the key's group is ahead of {@link #now}, as after a jump of the
   * nodes' clocks. The view translates a key's expiry, but not the deadlines of a hash's fields.
   */
  default long aheadOf(ByteString key) {
    return 0;
  }

  default JobLimits limits() {
    return JobLimits.ORDINARY;
  }

  /**
   * Lets a large job wait for an unloaded part instead of being rerun. The part is not retained, so
   * a command can scan a collection of any size. The {@code window} supplies the part numbers to
   * load: this one, and those that will be needed next.
   */
  default void streamParts(ByteString key, long number, long stamp, Supplier<List<Long>> window) {}

  /**
   * Replaces the target key with a non-expiring copy of a collection, and defers reading its parts
   * until the commit. Does nothing and returns false unless the job is large.
   */
  default boolean copyLazily(ByteString key, Item item, KeyView target, ByteString targetKey) {
    return false;
  }

  default ValueSizes valueSizes() {
    return ValueSizes.INLINE;
  }

  /** Returns whether the cluster's level lets a stream have a seed, which WATCH needs. */
  default boolean seedsStreams() {
    return false;
  }

  /** Returns whether a script has called the running command. */
  default boolean inScript() {
    return false;
  }

  /** Reports that so many bytes of the part just read are not used, and so cost no time. */
  default void discountRead(int bytes) {}
}
