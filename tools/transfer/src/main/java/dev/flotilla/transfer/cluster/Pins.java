package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.transfer.TransferException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage snapshots that all groups took at one instant for an export. Slots that move later
 * are still read from their old group, and any replica that has the snapshot can answer.
 */
final class Pins implements AutoCloseable {
  private static final long RENEWAL_SECONDS = 15;
  private static final Duration READ_PAUSE = Duration.ofMillis(100);

  /** Each attempt to take the pins may hold up writers. */
  private static final Duration TAKE_PAUSE = Duration.ofSeconds(1);

  /** Turns a prefix into one that programs are unlikely to write to. */
  private static final ByteString UNUSED_SUFFIX = ByteString.copyFromUtf8("\0dry run");

  /** How much longer an export waits for a busy cluster than for a group that is down. */
  private static final int BUSY_FACTOR = 10;

  /** A replica may lack a pin only because it lags, so each is asked several times. */
  private static final int MAX_MISSES = 100;

  private final StoreConnection cluster;
  private final Duration timeout;
  private final Pin pin;
  private final Map<Integer, BitSet> slotsByGroup = new TreeMap<>();

  /** The member of each group that is asked first, if that is not the leader. */
  private final Map<Integer, Integer> members = new TreeMap<>();

  /** Renews in a thread of its own, because the export may wait for a slow reader of its output. */
  private final ScheduledExecutorService renewals =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("pins").factory());

  private Pins(StoreConnection cluster, Duration timeout, Pin pin, List<CommandResult> groups) {
    this.cluster = cluster;
    this.timeout = timeout;
    this.pin = pin.toBuilder().setId(groups.getFirst().getRevision()).build();
    groups.forEach(group ->
        slotsByGroup.put((int) group.getNumber(), BitSet.valueOf(group.getValue().toByteArray())));
    var _ =
        renewals.scheduleAtFixedRate(
            () -> {
              var _ = sendToAll(Pin.Kind.KIND_RENEW);
            },
            RENEWAL_SECONDS,
            RENEWAL_SECONDS,
            TimeUnit.SECONDS);
  }

  /**
   * Takes the pins, or returns null if the cluster's level has none.
   *
   * @param timeout how long to wait for a group that does not answer
   */
  static @Nullable Pins take(StoreConnection cluster, ByteString prefix, Duration timeout) {
    long startNanos = System.nanoTime();
    // Writers wait while pins are taken. So a dry run on a prefix without writers first waits for
    // what can take long: a group that is down, classes that are not loaded, and unwritten caches.
    ByteString unused = prefix.concat(UNUSED_SUFFIX);
    if (unused.size() <= KeyPatterns.MAX_BYTES) { // a lock would cut off the suffix
      try (Pins dryRun = takeSince(startNanos, cluster, unused, timeout)) {
        if (dryRun == null) {
          return null;
        }
        dryRun.awaitReadable();
      }
    }
    return takeSince(startNanos, cluster, prefix, timeout);
  }

  private static @Nullable Pins takeSince(
      long startNanos, StoreConnection cluster, ByteString prefix, Duration timeout) {
    Pin pin = Pin.newBuilder().setKind(Pin.Kind.KIND_TAKE).setPrefix(prefix).build();
    while (true) {
      KvAnswer answer = cluster.call(new KvRequest.Pinning(0, pin));
      if (answer instanceof KvAnswer.Committed taken) {
        return new Pins(cluster, timeout, pin, taken.results());
      } else if (cluster.level() != Levels.UNKNOWN && cluster.level() < Levels.V0_8) {
        return null;
      }
      Duration limit = isBusy(answer) ? timeout.multipliedBy(BUSY_FACTOR) : timeout;
      if (!isTemporary(answer) || !pause(TAKE_PAUSE, startNanos, limit)) {
        throw ExportScan.failure(answer);
      }
    }
  }

  /** Waits for one read from each group, whatever its result. */
  private void awaitReadable() {
    ReadPin read =
        ReadPin.newBuilder()
            .setKind(ReadPin.Kind.KIND_KEYS_IN_ORDER)
            .setId(pin.getId())
            .setPrefix(pin.getPrefix())
            .build();
    CompletableFuture.allOf(
            groups().stream()
                .map(group -> cluster.send(new KvRequest.PinnedRead(group, 0, read)))
                .toArray(CompletableFuture[]::new))
        .join();
  }

  /** Returns whether the groups answer, but a long transaction or other exports are in the way. */
  private static boolean isBusy(KvAnswer answer) {
    return answer instanceof KvAnswer.Failed failed
        && switch (failed.code()) {
          case KEY_LOCKED, SLOT_MOVING, OVERLOADED -> true;
          default -> false;
        };
  }

  private static boolean isTemporary(KvAnswer answer) {
    return answer instanceof KvAnswer.Failed failed
        && (failed.code().retryable() || failed.outcome().isUnknown());
  }

  /** Waits before a retry, or returns false if there is to be none. */
  private static boolean pause(Duration pause, long startNanos, Duration timeout) {
    LockSupport.parkNanos(pause.toNanos());
    return System.nanoTime() - startNanos < timeout.toNanos()
        && !Thread.currentThread().isInterrupted();
  }

  Set<Integer> groups() {
    return slotsByGroup.keySet();
  }

  /** Returns the group that served a slot at the pins' instant. */
  int groupOf(int slot) {
    return slotsByGroup.entrySet().stream()
        .filter(each -> each.getValue().get(slot))
        .findAny()
        .orElseThrow()
        .getKey();
  }

  /** Returns how many lower slots the slot's group served. */
  int slotsBefore(int slot) {
    return Objects.requireNonNull(slotsByGroup.get(groupOf(slot))).get(0, slot).cardinality();
  }

  /** Starts a read. The supplier waits for it, and turns to other members where it fails. */
  Supplier<KvAnswer> read(int group, ReadPin.Builder query) {
    ReadPin read = query.setId(pin.getId()).setPrefix(pin.getPrefix()).build();
    CompletableFuture<KvAnswer> first =
        cluster.send(new KvRequest.PinnedRead(group, members.getOrDefault(group, 0), read));
    return () -> {
      long startNanos = System.nanoTime();
      KvAnswer answer = first.join();
      for (int misses = 0;
          (answer instanceof KvAnswer.Absent ? ++misses < MAX_MISSES : isTemporary(answer))
              && pause(READ_PAUSE, startNanos, timeout); ) {
        answer =
            cluster.call(
                new KvRequest.PinnedRead(group, members.merge(group, 1, Integer::sum), read));
      }
      if (answer instanceof KvAnswer.Absent) {
        throw TransferException.unavailable(
            "No replica of a group has the export's snapshot any more, as after all have restarted.",
            "The export is incomplete. Run it again.");
      }
      return answer;
    };
  }

  /** Answers a transaction that reads one key, as {@code CollectionReader} sends it. */
  KvAnswer readKey(KvRequest request) {
    Read read = ((KvRequest.Txn) request).ops().getFirst().getRead();
    return read(
            groupOf(Slots.of(read.getKey())),
            ReadPin.newBuilder()
                .setKind(ReadPin.Kind.KIND_KEY)
                .setKey(read.getKey())
                .addAllParts(read.getPartsList()))
        .get();
  }

  /** Returns a revision that no key had exceeded at the pins' instant, not even a deleted one. */
  long highestRevision() {
    long highest = 0;
    for (int group : groups()) {
      for (int slot = 0; slot < Slots.COUNT; ) {
        KvAnswer answer =
            read(group, ReadPin.newBuilder().setKind(ReadPin.Kind.KIND_REVISIONS).setSlot(slot))
                .get();
        if (!(answer instanceof KvAnswer.Committed step)) {
          throw ExportScan.failure(answer);
        }
        highest = Math.max(highest, step.results().getFirst().getRevision());
        slot = (int) step.results().getFirst().getNumber();
      }
    }
    return highest;
  }

  private CompletableFuture<Void> sendToAll(Pin.Kind kind) {
    return CompletableFuture.allOf(
        groups().stream()
            .map(group ->
                cluster.send(new KvRequest.Pinning(group, pin.toBuilder().setKind(kind).build())))
            .toArray(CompletableFuture[]::new));
  }

  /** Releases the pins. Those of a group that does not answer soon expire by themselves. */
  @Override
  public void close() {
    renewals.shutdownNow();
    sendToAll(Pin.Kind.KIND_RELEASE).completeOnTimeout(null, 2, TimeUnit.SECONDS).join();
  }
}
