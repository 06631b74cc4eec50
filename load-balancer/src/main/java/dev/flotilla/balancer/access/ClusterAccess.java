package dev.flotilla.balancer.access;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.access.v1.AccessTable;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/**
 * Stores the users and roles under one key in the metadata group, and updates them with optimistic
 * concurrency control. Every balancer watches the key, so a change quickly applies everywhere. The
 * last known rules apply while the metadata group is unavailable.
 */
public final class ClusterAccess implements AccessSource, AutoCloseable {
  private static final String KEY = StateKeys.ACCESS;

  /** The maximum number of attempts of a change that conflicts with concurrent changes. */
  private static final int MAX_ATTEMPTS = 16;

  private final MetaStore meta;
  private final MetaFollower follower;

  // The rules and their revision are written only while synchronized on this object.
  private volatile AccessRules rules = AccessRules.UNKNOWN;
  private long revision = -1;

  private final AtomicBoolean confirming = new AtomicBoolean();
  private volatile boolean closed;

  public ClusterAccess(MetaStore meta) {
    this.meta = meta;
    this.follower = meta.follow(KEY, this::adopt);
  }

  @Override
  public AccessRules current() {
    return rules;
  }

  private void adopt(MetaCopy copy) {
    Optional<MetaCopy.Entry> entry = Optional.ofNullable(copy.entries().get(KEY));
    if (rules.isKnown() || parse(entry).getEnabled()) {
      adopt(entry);
    } else if (!confirming.getAndSet(true)) {
      confirm();
    }
  }

  /**
   * Confirms with a linearizable read that authentication is disabled. The watch's first result may
   * come from a stale replica, for example after a power failure, and must not grant open access.
   */
  private void confirm() {
    if (!closed) {
      var _ =
          meta.get(KEY)
              .thenAccept(this::adopt)
              .exceptionally(failure -> {
                meta.retryLater(this::confirm);
                return null;
              });
    }
  }

  private void adopt(Optional<MetaCopy.Entry> entry) {
    adopt(parse(entry), entry.map(MetaCopy.Entry::revision).orElse(0L));
  }

  private synchronized void adopt(AccessTable table, long at) {
    if (at > revision) {
      revision = at;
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
          long seen = before.map(MetaCopy.Entry::revision).orElse(0L);
          return meta.commit(
                  new MetaTransaction().ifRevision(KEY, seen).put(KEY, next.toByteString()))
              .thenCompose(written -> {
                if (written.isPresent()) {
                  adopt(next, written.getAsLong());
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
