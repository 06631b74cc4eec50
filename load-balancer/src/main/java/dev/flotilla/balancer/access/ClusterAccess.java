package dev.flotilla.balancer.access;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.access.v1.AccessTable;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores the users and roles under one key in the metadata group, and updates them with optimistic
 * concurrency control. Every balancer watches the key, so a change quickly applies everywhere. The
 * last known rules apply for a while when the metadata group is unavailable. After that nobody is
 * admitted, because a balancer that is cut off would never learn of a revocation.
 */
public final class ClusterAccess implements AccessSource, AutoCloseable {
  private static final String KEY = StateKeys.ACCESS;

  private static final int MAX_ATTEMPTS = 16;

  private static final long CONFIRM_EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Long enough for an election, and for a restart of most of the metadata group's nodes. */
  private static final long TRUST_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final MetaStore meta;

  private final MetaFollower follower;

  // The rules and their revision are written only while synchronized on this object.
  private volatile AccessRules rules = AccessRules.NOT_LOADED;
  private long revision = -1;

  private final AtomicBoolean confirming = new AtomicBoolean();
  private volatile boolean closed;

  // Guarded by this.
  private @Nullable Long confirmedNanos;
  private boolean isRefreshing;

  private volatile boolean isOutdated;

  public ClusterAccess(MetaStore meta) {
    this.meta = meta;
    this.follower = meta.follow(KEY, this::updateRules);
  }

  @Override
  public AccessRules current() {
    AccessRules known = rules;
    // A cluster without access control has nothing to revoke, and outlives any outage of the group.
    return isOutdated && !known.isAuthDisabled() ? AccessRules.NOT_LOADED : known;
  }

  /**
   * Confirms the rules with a linearizable read, and withholds them if none has succeeded for too
   * long. The watch proves nothing, because any replica serves it. Call this about once a second.
   */
  public void refresh(long nowNanos) {
    synchronized (this) {
      confirmedNanos = Objects.requireNonNullElse(confirmedNanos, nowNanos);
      long ageNanos = nowNanos - confirmedNanos;
      isOutdated = ageNanos >= TRUST_NANOS;
      if (isRefreshing || ageNanos < CONFIRM_EVERY_NANOS) {
        return;
      }
      isRefreshing = true;
    }
    var _ =
        meta.get(KEY)
            .thenAccept(this::updateRules)
            .whenComplete((_, failure) -> onRefreshed(nowNanos, failure == null));
  }

  private synchronized void onRefreshed(long sentNanos, boolean isConfirmed) {
    isRefreshing = false;
    if (isConfirmed) {
      confirmedNanos = sentNanos;
      isOutdated = false;
    }
  }

  private void updateRules(MetaCopy copy) {
    Optional<MetaCopy.Entry> entry = Optional.ofNullable(copy.entries().get(KEY));
    if (rules.isLoaded() || parse(entry).getEnabled()) {
      updateRules(entry);
    } else if (!confirming.getAndSet(true)) {
      confirmDisabled();
    }
  }

  /**
   * Confirms with a linearizable read that authentication is disabled. The watch's first result may
   * come from a stale replica, for example after a power failure, and predate the enabling of
   * authentication. Trusting that result would let every client in.
   */
  private void confirmDisabled() {
    if (!closed) {
      var _ =
          meta.get(KEY)
              .thenAccept(this::updateRules)
              .exceptionally(failure -> {
                meta.retryLater(this::confirmDisabled);
                return null;
              });
    }
  }

  private void updateRules(Optional<MetaCopy.Entry> entry) {
    updateRules(parse(entry), entry.map(MetaCopy.Entry::revision).orElse(0L));
  }

  private synchronized void updateRules(AccessTable table, long newRevision) {
    if (newRevision > revision) {
      revision = newRevision;
      rules =
          table.equals(AccessTable.getDefaultInstance())
              ? AccessRules.OPEN
              : new AccessRules(table);
    }
  }

  @Override
  public CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
    return change(change, MAX_ATTEMPTS);
  }

  private CompletableFuture<AccessTable> change(
      UnaryOperator<AccessTable> change, int attemptsLeft) {
    return meta.get(KEY)
        .thenCompose(before -> {
          AccessTable next = change.apply(parse(before));
          long readRevision = before.map(MetaCopy.Entry::revision).orElse(0L);
          return meta.commit(
                  new MetaTransaction().ifRevision(KEY, readRevision).put(KEY, next.toByteString()))
              .thenCompose(committedRevision -> {
                if (committedRevision.isPresent()) {
                  updateRules(next, committedRevision.getAsLong());
                  return CompletableFuture.completedFuture(next);
                }
                return attemptsLeft > 1
                    ? change(change, attemptsLeft - 1)
                    : CompletableFuture.failedFuture(
                        new AccessChangeException(AccessChangeException.Reason.BUSY));
              });
        });
  }

  private static AccessTable parse(Optional<MetaCopy.Entry> entry) {
    try {
      return entry.isEmpty()
          ? AccessTable.getDefaultInstance()
          : AccessTable.parseFrom(entry.get().value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the stored users and roles cannot be read", e);
    }
  }

  @Override
  public void close() {
    closed = true;
    follower.close();
  }
}
