package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.proto.archive.v1.Inventory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An inventory as read from backup storage. The inventory is the catalog of the backups and log
 * chains that must exist in a generation.
 *
 * <p>The inventory is stored either as one object that is overwritten, or as a series of numbered
 * objects. Release 0.3 reads only the first form, and would overlook the series. To make that
 * release fail instead, the numbered form stores a marker under the unnumbered name: an object in a
 * format that release 0.3 rejects.
 *
 * @param inventory the content, or the default instance if it is unreadable
 * @param numbers the numbers of the numbered inventories, ascending
 * @param hasMarker whether an intact marker exists
 */
public record StoredInventory(
    Inventory inventory, List<Long> numbers, boolean hasMarker, List<ArchiveException> problems) {
  /** The backup process may replace the listed inventory between the listing and the read. */
  private static final int MAX_ATTEMPTS = 3;

  public static StoredInventory read(ObjectStore store, String generation) throws ArchiveException {
    List<ArchiveException> problems = new ArrayList<>();
    Optional<Inventory> unnumbered = get(store, ObjectNames.inventory(generation), problems);
    boolean hasMarker = unnumbered.filter(StoredInventory::isMarker).isPresent();
    for (int attempt = 1; ; attempt++) {
      List<Long> numbers = numbers(store, generation);
      if (numbers.isEmpty() && !hasMarker) {
        return new StoredInventory(
            unnumbered.orElse(Inventory.getDefaultInstance()),
            numbers,
            /* hasMarker= */ false,
            problems);
      }
      List<ArchiveException> all = new ArrayList<>(problems);
      Optional<Inventory> newest = Optional.empty();
      if (numbers.isEmpty()) {
        all.add(ArchiveException.missing(ObjectNames.inventories(generation) + "*"));
      } else {
        newest = get(store, ObjectNames.inventory(generation, numbers.getLast()), all);
      }
      if (newest.isPresent() || attempt == MAX_ATTEMPTS) {
        return new StoredInventory(
            newest.orElse(Inventory.getDefaultInstance()), numbers, hasMarker, all);
      }
    }
  }

  /** Returns the owning cluster's name, or "" if the unnumbered object is unreadable. */
  public static String cluster(ObjectStore store, String generation) throws ArchiveException {
    return get(store, ObjectNames.inventory(generation), new ArrayList<>())
        .map(Inventory::getCluster)
        .orElse("");
  }

  public static Inventory marker(String cluster) {
    return Inventory.newBuilder().setCluster(cluster).build();
  }

  /** Returns whether the content is only a marker. A real inventory also has a lease name. */
  private static boolean isMarker(Inventory content) {
    return !content.getCluster().isEmpty() && content.getLease().isEmpty();
  }

  private static List<Long> numbers(ObjectStore store, String generation) throws ArchiveException {
    String prefix = ObjectNames.inventories(generation);
    return store.list(prefix).stream()
        .map(object -> object.name().substring(prefix.length()))
        .filter(ObjectNames.INVENTORY_NUMBER.asMatchPredicate())
        .map(Long::valueOf)
        .toList();
  }

  /** If the object is missing or damaged, adds that to {@code problems} and returns empty. */
  public static Optional<Inventory> get(
      ObjectStore store, String object, List<ArchiveException> problems) throws ArchiveException {
    try {
      return Optional.of(store.get(object, Inventory.parser()));
    } catch (ArchiveException e) {
      if (!e.isUnreadableObject()) {
        throw e;
      }
      problems.add(e);
      return Optional.empty();
    }
  }

  public boolean isNumbered() {
    return hasMarker || !numbers.isEmpty();
  }

  /** Raises a chain's last sequence number to {@code sequence}, adding the chain if necessary. */
  public static void extend(Inventory.Builder inventory, String chain, long sequence) {
    for (var extent : inventory.getChainsBuilderList()) {
      if (extent.getChain().equals(chain)) {
        extent.setLastSequence(Math.max(sequence, extent.getLastSequence()));
        return;
      }
    }
    inventory.addChainsBuilder().setChain(chain).setLastSequence(sequence);
  }
}
