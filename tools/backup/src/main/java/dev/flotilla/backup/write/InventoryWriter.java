package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.StoredInventory;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ArchiveException.Reason;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.Inventory;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Maintains the {@linkplain StoredInventory inventory} of a generation. Thread-safe.
 *
 * <p>A lease in the cluster's metadata admits one writer at a time. But a cluster that was started
 * from a copy of the data directories grants leases independently, and may write to the same
 * storage. The inventory therefore records its writer's token and start time as well as the lease's
 * name; the writer that started later wins.
 */
final class InventoryWriter {
  /** Limits deferred updates, because each update of a numbered inventory creates an object. */
  private static final Duration DEFERRED_WRITE_INTERVAL = Duration.ofMinutes(1);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /** The most old inventories deleted per write. Rejected deletions build up a backlog. */
  private static final int MAX_DELETES = 100;

  private final ObjectStore store;

  private final ObjectStore.LeaseCheck leaseCheck;

  private final Clock clock;
  private final String generation;

  /** The numbered inventories that may exist, oldest first. */
  private final Deque<Long> numbers;

  /** The inventory as last read from or written to the storage. */
  private Inventory stored;

  private Inventory desired;
  private boolean isStoredCurrent;
  private boolean hasMarker;
  private boolean mayDelete = true;
  private long lastNumber;
  private long writtenNanos;
  private long checkedNanos;

  /** The {@code initial} inventory has this writer's identity and the existing backups and logs. */
  InventoryWriter(
      ObjectStore store,
      ObjectStore.LeaseCheck leaseCheck,
      Clock clock,
      String generation,
      StoredInventory existing,
      Inventory initial) {
    this.store = store;
    this.leaseCheck = leaseCheck;
    this.clock = clock;
    this.generation = generation;
    numbers = new ArrayDeque<>(existing.numbers());
    lastNumber = numbers.isEmpty() ? 0 : numbers.getLast();
    stored = existing.inventory();
    desired = initial;
    isStoredCurrent = existing.problems().isEmpty();
    hasMarker = existing.hasMarker();
    writtenNanos = clock.nanoTime();
    checkedNanos = writtenNanos;
  }

  /** Ensures that the inventory names this writer and not a later one. Called before each put. */
  synchronized void ensureOwnership() throws IOException {
    if (stored.getWriterToken() != desired.getWriterToken()
        || stored.getWriterSinceMillis() != desired.getWriterSinceMillis()) {
      write(desired);
    } else {
      checkIfDue();
    }
  }

  synchronized void checkIfDue() throws IOException {
    if (clock.nanoTime() - checkedNanos >= CHECK_INTERVAL.toNanos()) {
      checkForOtherWriter();
    }
  }

  /** Stores a change along with any deferred ones. If the write fails, the change is discarded. */
  synchronized void change(Consumer<Inventory.Builder> change) throws IOException {
    Inventory.Builder next = desired.toBuilder();
    change.accept(next);
    Inventory changed = next.build();
    if (!isStoredCurrent || !withoutWriter(changed).equals(withoutWriter(stored))) {
      write(changed);
    }
  }

  /** Like {@link #change}, but may defer the write by up to a minute. */
  synchronized void changeDeferred(Consumer<Inventory.Builder> change) throws IOException {
    Inventory.Builder next = desired.toBuilder();
    change.accept(next);
    desired = next.build();
    if (clock.nanoTime() - writtenNanos >= DEFERRED_WRITE_INTERVAL.toNanos()) {
      change(_ -> {});
    }
  }

  private static Inventory withoutWriter(Inventory inventory) {
    return inventory.toBuilder().clearWriterToken().clearWriterSinceMillis().build();
  }

  private void write(Inventory next) throws IOException {
    checkForOtherWriter();
    isStoredCurrent = false; // a failed write may still take effect
    writeNumbered(next);
    stored = next;
    desired = next;
    isStoredCurrent = true;
    writtenNanos = clock.nanoTime();
    deleteOlder();
  }

  private void writeNumbered(Inventory next) throws IOException {
    // The marker replaces the unnumbered inventory, so it is normally written last, once a numbered
    // inventory exists. An empty lease name means that the generation is new and has no inventory
    // to lose, so the marker is written first.
    if (stored.getLease().isEmpty()) {
      writeMarker();
    }
    // Even a failed write consumes its number, unless the storage was full. The object may have
    // been stored anyway, and the next write must not overwrite it with different content.
    long number = ++lastNumber;
    try {
      var _ = store.put(ObjectNames.inventory(generation, number), next.toByteArray(), leaseCheck);
    } catch (ArchiveException e) {
      if (e.isFull()) {
        lastNumber--;
      }
      throw e;
    }
    numbers.add(number);
    writeMarker();
  }

  private void writeMarker() throws IOException {
    if (!hasMarker) {
      try {
        store.putMarker(
            ObjectNames.inventory(generation),
            StoredInventory.marker(desired.getCluster()).toByteArray(),
            leaseCheck);
      } catch (ArchiveException e) {
        // Tolerate storage that forbids overwriting the unnumbered inventory with the marker.
        if (e.reason() != Reason.PROTECTED) {
          throw e;
        }
      }
      hasMarker = true;
    }
  }

  private void deleteOlder() throws SourceException {
    for (int count = 0; mayDelete && count < MAX_DELETES && numbers.size() > 1; count++) {
      try {
        store.delete(ObjectNames.inventory(generation, numbers.getFirst()), leaseCheck);
        numbers.removeFirst();
      } catch (ArchiveException e) {
        // Old inventories are harmless, and pruning reports rejected deletions.
        mayDelete = e.reason() != Reason.PROTECTED;
        return;
      }
    }
  }

  /** Deletes the inventory. Used when the storage is too full for an updated one. */
  synchronized void discard() throws IOException {
    isStoredCurrent = false;
    if (numbers.isEmpty()) {
      store.delete(ObjectNames.inventory(generation), leaseCheck);
      hasMarker = false;
    }
    while (!numbers.isEmpty()) {
      store.delete(ObjectNames.inventory(generation, numbers.getFirst()), leaseCheck);
      numbers.removeFirst();
    }
  }

  private void checkForOtherWriter() throws IOException {
    Optional<Inventory> last =
        get(
            numbers.isEmpty()
                ? ObjectNames.inventory(generation)
                : ObjectNames.inventory(generation, numbers.getLast()));
    boolean unchanged =
        last.filter(stored::equals).isPresent()
            && get(ObjectNames.inventory(generation, lastNumber + 1)).isEmpty();
    if (!unchanged) {
      reload();
    }
    checkedNanos = clock.nanoTime();
  }

  private void reload() throws IOException {
    StoredInventory existing = StoredInventory.read(store, generation);
    Inventory other = existing.inventory();
    if (other.getWriterToken() != desired.getWriterToken()
        && other.getWriterToken() != stored.getWriterToken()
        && other.getWriterSinceMillis() >= desired.getWriterSinceMillis()) {
      throw new SourceException(
          SourceException.Reason.LEASE_LOST,
          "Another writer has begun to write to %s. It may belong to a copy of this cluster."
              .formatted(store.canonicalLocation()));
    }
    isStoredCurrent &= existing.problems().isEmpty() && other.equals(stored);
    numbers.clear();
    numbers.addAll(existing.numbers());
    lastNumber = Math.max(lastNumber, numbers.isEmpty() ? 0 : numbers.getLast());
    hasMarker = existing.hasMarker();
  }

  private Optional<Inventory> get(String object) throws ArchiveException {
    return StoredInventory.get(store, object, new ArrayList<>());
  }
}
