package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.mvcc.v1.CopiedLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.LeasePage;
import dev.flotilla.proto.mvcc.v1.Status;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The etcd-style leases of the MVCC store. When a lease expires, its keys are deleted in one
 * revision.
 *
 * <p>The TTL counts from the last renewal or the start of the current Raft term, whichever is
 * later, because clients cannot renew without a leader. Both times come from the timestamps of log
 * entries, so replicas agree and a new term needs no per-lease work.
 *
 * <p>An index orders the leases by expiry time, but a renewal does not update it. An index entry
 * that is due early is rescheduled to the lease's current expiry time.
 */
final class LeaseTable {
  private static final int FORMAT = 1;

  private static final long MAX_SECONDS = 9_000_000_000L;

  /**
   * Added to each TTL. The holder counts the TTL from the renewal's reply, so the lease's keys
   * would otherwise be deleted while the holder still considers the lease valid.
   */
  private static final long GRACE_MILLIS = 500;

  private static final long MILLIS_PER_SECOND = 1_000;

  private static final int MAX_LISTED = 1_000;

  /**
   * The stored state of a lease.
   *
   * @param indexedAtMillis the time of the lease's entry in the expiry index
   * @param ended whether the lease has expired or was revoked, but still has keys to delete
   * @param owner the requesting user, possibly empty, or null if granted below feature level 3
   * @param copiedEndMillis when a lease from another store ends, or 0 once a client has renewed it
   */
  private record Lease(
      long ttlSeconds,
      long renewedAtMillis,
      long indexedAtMillis,
      boolean ended,
      @Nullable String owner,
      long copiedEndMillis) {

    Lease(
        long ttlSeconds,
        long renewedAtMillis,
        long indexedAtMillis,
        boolean ended,
        @Nullable String owner) {
      this(ttlSeconds, renewedAtMillis, indexedAtMillis, ended, owner, 0);
    }

    static Lease decode(byte[] record) {
      RecordReader reader = new RecordReader(record, FORMAT);
      return new Lease(
          reader.readNumber(),
          reader.readNumber(),
          reader.readNumber(),
          reader.readByte() != 0,
          reader.atEnd() ? null : new String(reader.readBytes(), StandardCharsets.UTF_8),
          reader.atEnd() ? 0 : reader.readNumber());
    }

    byte[] encode() {
      RecordWriter writer =
          new RecordWriter(24)
              .writeByte(FORMAT)
              .writeNumber(ttlSeconds)
              .writeNumber(renewedAtMillis)
              .writeNumber(indexedAtMillis)
              .writeByte(ended ? 1 : 0);
      if (owner != null) {
        byte[] name = owner.getBytes(StandardCharsets.UTF_8);
        writer.writeNumber(name.length).writeBytes(name);
      }
      return (copiedEndMillis == 0 ? writer : writer.writeNumber(copiedEndMillis)).toArray();
    }

    /**
     * Returns whether the lease's keys may use {@link DeferredDeletes}. A lease granted below
     * feature level 3 must be deleted exactly as in release 0.1, which moves all values
     * immediately.
     */
    boolean mayDefer() {
      return owner != null;
    }
  }

  private final MvccState state;
  private final ExpiryIndex expiry;
  private final VersionedStore store;

  LeaseTable(MvccState state, ExpiryIndex expiry, VersionedStore store) {
    this.state = state;
    this.expiry = expiry;
    this.store = store;
  }

  boolean exists(long id) {
    return findLive(id) != null;
  }

  boolean isEmpty() {
    boolean[] empty = {true};
    state.scanWithinPrefix(
        MvccKeys.lease(0),
        (_, _) -> {
          empty[0] = false;
          return false;
        });
    return empty[0];
  }

  /** Returns the lease, or null if it does not exist or has ended, even if it still has keys. */
  private @Nullable Lease findLive(long id) {
    byte[] record = state.get(MvccKeys.lease(id));
    Lease lease = record == null ? null : Lease.decode(record);
    return lease == null || lease.ended() || expiresAtMillis(lease) <= state.clockMillis()
        ? null
        : lease;
  }

  record Granted(long id, long ttlSeconds) {}

  /** Grants a lease. An id of 0 generates one. The owner is null below feature level 3. */
  Granted grant(long requestedId, long requestedSeconds, @Nullable String owner) {
    if (requestedSeconds > MAX_SECONDS) {
      throw new RefusedException(Status.STATUS_LEASE_TTL_TOO_LARGE);
    }
    long id = requestedId == 0 ? generateId() : requestedId;
    byte[] key = MvccKeys.lease(id);
    if (state.get(key) != null) {
      throw new RefusedException(Status.STATUS_LEASE_EXISTS);
    }
    long ttlSeconds = Math.max(requestedSeconds, state.settings().minLeaseSeconds());
    long now = state.clockMillis();
    long endsAt = expiresAtMillis(ttlSeconds, now);
    expiry.add(endsAt, key);
    state.replace(
        key, null, new Lease(ttlSeconds, now, endsAt, /* ended= */ false, owner).encode());
    return new Granted(id, ttlSeconds);
  }

  /**
   * Creates a lease of another store, or sets the remaining time of one that was created so.
   * Returns false if a different lease has its id.
   */
  boolean copy(CopiedLease copied) {
    long ttlSeconds = Math.max(copied.getTtlSeconds(), state.settings().minLeaseSeconds());
    if (copied.getId() == 0 || ttlSeconds > MAX_SECONDS) {
      throw new RefusedException(
          Status.STATUS_INVALID, "a copied lease needs an id and a valid TTL");
    }
    byte[] key = MvccKeys.lease(copied.getId());
    byte[] before = state.get(key);
    if (before != null) {
      Lease old = Lease.decode(before);
      if (old.ended() || old.copiedEndMillis() == 0) {
        return exists(copied.getId()) && old.ttlSeconds() == ttlSeconds;
      }
      expiry.remove(old.indexedAtMillis(), key);
    }
    long now = state.clockMillis();
    long endsAt =
        now
            + Math.clamp(copied.getRemainingSeconds(), 0, MAX_SECONDS) * MILLIS_PER_SECOND
            + GRACE_MILLIS;
    expiry.add(endsAt, key);
    state.replace(
        key, before, new Lease(ttlSeconds, now, endsAt, /* ended= */ false, "", endsAt).encode());
    return true;
  }

  /** Returns whether a client of this store has granted or renewed the lease. */
  boolean belongsToClient(long id) {
    Lease lease = id == 0 ? null : findLive(id);
    return lease != null && lease.copiedEndMillis() == 0;
  }

  /**
   * Generates an unused, positive id that looks random, because clients build key names from lease
   * ids. The mixing function is a bijection (SplitMix64), so generated ids repeat only after 2^62
   * leases. Every store generates the same sequence, so a new id may match a key name that was
   * imported from another cluster. Balancers and Java clients avoid that by requesting a random id,
   * which bypasses this method.
   */
  private long generateId() {
    while (true) {
      long mixed = state.nextLeaseNumber() * 0x9E3779B97F4A7C15L;
      mixed = (mixed ^ mixed >>> 30) * 0xBF58476D1CE4E5B9L;
      mixed = (mixed ^ mixed >>> 27) * 0x94D049BB133111EBL;
      long id = (mixed ^ mixed >>> 31) >>> 1;
      if (id != 0 && state.get(MvccKeys.lease(id)) == null) {
        return id;
      }
    }
  }

  /** Renews a lease. Returns its time to live in seconds, or 0 if there is no such lease. */
  long renew(long id) {
    Lease lease = findLive(id);
    if (lease == null) {
      return 0;
    }
    Lease renewed =
        new Lease(
            lease.ttlSeconds(),
            state.clockMillis(),
            lease.indexedAtMillis(),
            /* ended= */ false,
            lease.owner());
    state.replace(MvccKeys.lease(id), lease.encode(), renewed.encode());
    return lease.ttlSeconds();
  }

  void revoke(long id) {
    Lease lease = findLive(id);
    if (lease == null) {
      throw new RefusedException(Status.STATUS_LEASE_NOT_FOUND);
    }
    expiry.remove(lease.indexedAtMillis(), MvccKeys.lease(id));
    deleteKeys(id, lease);
  }

  /** Handles a lease whose index entry is due. Returns how many keys were deleted. */
  int sweep(ExpiryIndex.DueEntry due) {
    byte[] record = state.get(due.recordKey());
    if (record == null) {
      throw new IllegalStateException("the expiry index names a lease that is not there");
    }
    Lease lease = Lease.decode(record);
    expiry.remove(due.atMillis(), due.recordKey());
    long endsAt = expiresAtMillis(lease);
    if (lease.ended() || endsAt <= state.clockMillis()) {
      return deleteKeys(MvccKeys.leaseId(due.recordKey()), lease);
    }
    expiry.add(endsAt, due.recordKey());
    Lease rescheduled =
        new Lease(
            lease.ttlSeconds(),
            lease.renewedAtMillis(),
            endsAt,
            /* ended= */ false,
            lease.owner(),
            lease.copiedEndMillis());
    state.replace(due.recordKey(), record, rescheduled.encode());
    return 0;
  }

  private long expiresAtMillis(Lease lease) {
    long byTtl = expiresAtMillis(lease.ttlSeconds(), lease.renewedAtMillis());
    if (lease.copiedEndMillis() == 0) {
      return byTtl;
    }
    // A new term restarts the TTL of a copied lease too.
    return lease.renewedAtMillis() < state.termStartMillis()
        ? Math.max(byTtl, lease.copiedEndMillis())
        : lease.copiedEndMillis();
  }

  private long expiresAtMillis(long ttlSeconds, long renewedAtMillis) {
    return Math.max(renewedAtMillis, state.termStartMillis())
        + ttlSeconds * MILLIS_PER_SECOND
        + GRACE_MILLIS;
  }

  /** Deletes a lease's keys and then the lease, over several log entries if they are too many. */
  private int deleteKeys(long id, Lease lease) {
    state.beginRevision();
    KeyDeletion deletion = new KeyDeletion(lease.mayDefer());
    state.scanInSteps(
        MvccKeys.attachment(id, ByteString.EMPTY),
        MvccKeys.afterAttachments(id),
        Integer.MAX_VALUE,
        deletion::deleteAll);
    byte[] key = MvccKeys.lease(id);
    boolean done = !deletion.isFull;
    if (!done) {
      expiry.add(state.clockMillis(), key);
    }
    Lease endedLease =
        new Lease(
            lease.ttlSeconds(),
            lease.renewedAtMillis(),
            state.clockMillis(),
            /* ended= */ true,
            lease.owner());
    state.replace(key, lease.encode(), done ? null : endedLease.encode());
    return deletion.keys;
  }

  /** Deletes a lease's keys until one revision is full. */
  private final class KeyDeletion {
    private final boolean mayDefer;
    private int keys;
    private long bytes;

    /** Whether a key is left for a later revision. */
    private boolean isFull;

    KeyDeletion(boolean mayDefer) {
      this.mayDefer = mayDefer;
    }

    boolean deleteAll(List<ReplicatedState.Stored> attachments) {
      for (ReplicatedState.Stored attachment : attachments) {
        isFull = state.isRevisionFull() || bytes >= VersionedStore.maxDeletedBytes(mayDefer);
        if (isFull) {
          return false;
        }
        ByteString key = MvccKeys.userKeyOfAttachment(attachment.key());
        VersionedValue value = store.getUndeferred(key); // a delete detaches its key
        if (value == null) {
          throw new IllegalStateException("a lease has a key that is not there");
        }
        keys++;
        bytes += value.valueBytes();
        store.delete(key, value, mayDefer && bytes > VersionedStore.DEFER_THRESHOLD_BYTES);
      }
      return true;
    }
  }

  /** Returns a lease's TTL at the group's time, its owner, and optionally a page of its keys. */
  LeaseInfo describe(long id, boolean withKeys, ByteString afterKey, long nowMillis) {
    Lease lease = findLive(id);
    if (lease == null) {
      return LeaseInfo.getDefaultInstance();
    }
    long endsAt = expiresAtMillis(lease) - GRACE_MILLIS;
    LeaseInfo.Builder info =
        LeaseInfo.newBuilder()
            .setGrantedSeconds(lease.ttlSeconds())
            .setOwner(Objects.requireNonNullElse(lease.owner(), ""))
            .setRemainingSeconds(Math.max(0, endsAt - nowMillis) / MILLIS_PER_SECOND);
    if (withKeys) {
      ByteString from = afterKey.isEmpty() ? afterKey : KeyInterval.after(afterKey);
      long[] bytes = {0};
      state.scanWithinPrefix(
          MvccKeys.attachment(id, from),
          MvccKeys.afterAttachments(id),
          (key, _) -> {
            if (isPageFull(info.getKeysCount(), bytes[0])) {
              info.setMore(true);
              return false;
            }
            info.addKeys(MvccKeys.userKeyOfAttachment(key));
            bytes[0] += key.length;
            return true;
          });
    }
    return info.build();
  }

  private static boolean isPageFull(int items, long bytes) {
    return items == MAX_LISTED || bytes >= ReplicatedState.STEP_BYTES;
  }

  /** Returns one page of lease ids, starting at the given storage key. */
  LeasePage list(byte[] from) {
    LeasePage.Builder page = LeasePage.newBuilder();
    long[] bytes = {0};
    state.scanWithinPrefix(
        from,
        (key, record) -> {
          Lease lease = Lease.decode(record);
          if (lease.ended()) {
            return true;
          }
          if (isPageFull(page.getIdsCount(), bytes[0])) {
            page.setMore(true);
            return false;
          }
          bytes[0] += record.length;
          page.addIds(MvccKeys.leaseId(key))
              .addOwners(Objects.requireNonNullElse(lease.owner(), ""));
          return true;
        });
    return page.build();
  }
}
