package dev.flotilla.balancer.load;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The slow log's settings, which all balancers share through the metadata group. Thread-safe. */
public final class SlowLogSettings implements AutoCloseable {
  private static final String KEY = StateKeys.SLOW_LOG;

  /** Limits retries after conflicts with concurrent changes. */
  private static final int MAX_ATTEMPTS = 16;

  private final SlowLog log;
  private final @Nullable MetaStore meta;

  private final @Nullable MetaFollower follower;

  /** The revision of the settings that were last applied to the log. Guarded by this. */
  private long revision;

  /** Starts watching the shared settings. If {@code meta} is null, each balancer has its own. */
  SlowLogSettings(SlowLog log, @Nullable MetaStore meta) {
    this.log = log;
    this.meta = meta;
    this.follower = meta == null ? null : meta.follow(KEY, this::applyIfNewer);
  }

  public SlowSettings current() {
    return log.settings();
  }

  /** Describes the settings for the audit log. */
  public static String describe(SlowSettings settings) {
    return "slower than %d microseconds, %d entries"
        .formatted(settings.getSlowerThanMicros(), settings.getMaxEntries());
  }

  private void applyIfNewer(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(KEY);
    if (entry != null) {
      applyIfNewer(parse(entry), entry.revision());
    }
  }

  private synchronized void applyIfNewer(SlowSettings settings, long newRevision) {
    if (newRevision > revision) {
      revision = newRevision;
      log.applySettings(settings);
    }
  }

  private static SlowSettings parse(MetaCopy.Entry entry) {
    try {
      return SlowSettings.parseFrom(entry.value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the stored settings of the slow log cannot be read", e);
    }
  }

  /**
   * Clears the slow logs of all balancers, by incrementing the reset counter ({@code generation})
   * in the settings. The future fails as described for {@link #change}.
   */
  public CompletableFuture<SlowSettings> reset() {
    return change(settings -> settings.setGeneration(settings.getGeneration() + 1));
  }

  /**
   * Changes the settings. The future fails with a {@link MetaException} if they cannot be stored.
   */
  public CompletableFuture<SlowSettings> change(Consumer<SlowSettings.Builder> change) {
    if (meta == null) {
      return CompletableFuture.completedFuture(changeLocally(change));
    }
    return store(meta, change, MAX_ATTEMPTS);
  }

  private synchronized SlowSettings changeLocally(Consumer<SlowSettings.Builder> change) {
    SlowSettings.Builder next = current().toBuilder();
    change.accept(next);
    applyIfNewer(next.build(), revision + 1);
    return current();
  }

  private CompletableFuture<SlowSettings> store(
      MetaStore store, Consumer<SlowSettings.Builder> change, int attemptsLeft) {
    return store
        .get(KEY)
        .thenCompose(before -> {
          SlowSettings.Builder changed =
              before.map(SlowLogSettings::parse).orElse(SlowLog.DEFAULTS).toBuilder();
          change.accept(changed);
          SlowSettings next = changed.build();
          long expectedRevision = before.map(MetaCopy.Entry::revision).orElse(0L);
          return store
              .commit(
                  new MetaTransaction()
                      .ifRevision(KEY, expectedRevision)
                      .put(KEY, next.toByteString()))
              .thenCompose(written -> {
                if (written.isPresent()) {
                  applyIfNewer(next, written.getAsLong());
                  return CompletableFuture.completedFuture(next);
                }
                return attemptsLeft > 1
                    ? store(store, change, attemptsLeft - 1)
                    : CompletableFuture.failedFuture(
                        new MetaException(
                            /* outcomeUnknown= */ false, "others keep changing the slow log"));
              });
        });
  }

  @Override
  public void close() {
    if (follower != null) {
      follower.close();
    }
  }
}
