package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ChainExtent;
import dev.flotilla.proto.archive.v1.Inventory;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.TargetRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The one writer of a target, for as long as it has the lease. Thread-safe. */
public final class WriterSession implements AutoCloseable {
  /** How long a killed writer keeps the next one waiting. */
  public static final Duration LEASE_TTL = Duration.ofSeconds(10);

  private final ClusterSource source;
  private final Archive archive;
  private final WriterLease lease;
  private final String leaseName;
  private final String generation;
  private final String cluster;

  private Inventory inventory;
  private boolean stored;

  private WriterSession(
      ClusterSource source, Archive archive, WriterLease lease, String leaseName, String cluster)
      throws ArchiveException {
    this.source = source;
    this.archive = archive;
    this.lease = lease;
    this.leaseName = leaseName;
    this.cluster = cluster;
    generation = ObjectNames.generation(lease.record().getGeneration());
    Optional<Inventory> found = readInventory(archive, generation);
    if (found.isPresent() && !found.get().getLease().equals(leaseName)) {
      throw new ArchiveException(
          ArchiveException.Reason.REFUSED,
          "another writer has just started to use " + found.get().getLease() + ". Try again");
    }
    inventory =
        found.orElse(Inventory.newBuilder().setCluster(cluster).setLease(leaseName).build());
    stored = found.isPresent();
  }

  /**
   * Checks that the target belongs to this cluster and fits the key, and takes the lease. Writes
   * nothing to the target.
   *
   * @param writer tells an operator who has the lease
   * @throws SourceException {@code LEASE_TAKEN} at once when another writer has it
   */
  public static WriterSession open(ClusterSource source, Archive archive, String writer)
      throws IOException {
    String cluster = source.layout().getClusterId();
    String own = ObjectNames.generation(source.record().getRecord().getGeneration());
    String leaseName = archive.store().location();
    for (String name : archive.generationNames()) {
      Optional<Inventory> inventory = readInventory(archive, name);
      String owner =
          inventory.isPresent() ? inventory.get().getCluster() : archive.generation(name).cluster();
      if (!owner.isEmpty() && !owner.equals(cluster)) {
        throw ArchiveException.refused(
            "%s has the backups of the cluster %s, and this is %s. Give each cluster a folder or prefix of its own"
                .formatted(archive.store().location(), owner, cluster));
      }
      if (name.equals(own) && inventory.isPresent()) {
        leaseName = inventory.get().getLease();
      }
    }
    WriterLease lease = source.acquire(leaseName, writer, LEASE_TTL);
    try {
      return new WriterSession(source, archive, lease, leaseName, cluster);
    } catch (IOException | RuntimeException e) {
      lease.close();
      throw e;
    }
  }

  /** Empty when it is missing or damaged; the next change then writes a new one. */
  private static Optional<Inventory> readInventory(Archive archive, String generation)
      throws ArchiveException {
    try {
      return Optional.of(
          archive.store().get(ObjectNames.inventory(generation), Inventory.parser()));
    } catch (ArchiveException e) {
      if (e.concernsOneObject()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  public ClusterSource source() {
    return source;
  }

  public Archive archive() {
    return archive;
  }

  public String generation() {
    return generation;
  }

  public String cluster() {
    return cluster;
  }

  /** What the target's last writer reported to the cluster. */
  public ArchiveProgress earlierProgress() {
    return lease
        .record()
        .getTargetsOrDefault(leaseName, TargetRecord.getDefaultInstance())
        .getProgress();
  }

  public void report(ArchiveProgress progress) throws SourceException {
    var _ = lease.report(progress);
  }

  /** Reads what the target holds of this generation. */
  public Generation read() throws ArchiveException {
    return archive.generation(generation);
  }

  /** Stores an object while the lease lasts, and returns its size in the target. */
  public int put(String name, byte[] content) throws IOException {
    lease.check();
    return archive.store().put(name, content);
  }

  public void delete(String name) throws IOException {
    lease.check();
    archive.store().delete(name);
  }

  /**
   * Enters what an interrupted writer has stored but not entered. Comes before the first write, so
   * that a generation never lacks an inventory.
   */
  public void completeInventory(Generation found) throws IOException {
    changeInventory(next -> complete(next, found));
  }

  private static void complete(Inventory.Builder inventory, Generation found) {
    for (BackupManifest backup : found.backups()) {
      if (!inventory.getBackupsList().contains(backup.getId())) {
        inventory.addBackups(backup.getId());
      }
    }
    found.chains().forEach((chain, listing) -> extend(inventory, chain, listing.lastSequence()));
  }

  public void enterBackup(String id) throws IOException {
    changeInventory(next -> next.addBackups(id));
  }

  public void enterSegment(SegmentName segment) throws IOException {
    changeInventory(next -> extend(next, segment.chain(), segment.last()));
  }

  /** Takes backups and whole chains out of the inventory, before they are deleted. */
  void withdraw(Generation found, Set<String> backups, Set<String> chains) throws IOException {
    changeInventory(next -> {
      complete(next, found);
      List<String> keptBackups =
          next.getBackupsList().stream().filter(id -> !backups.contains(id)).toList();
      List<ChainExtent> keptChains =
          next.getChainsList().stream().filter(it -> !chains.contains(it.getChain())).toList();
      next.clearBackups().addAllBackups(keptBackups).clearChains().addAllChains(keptChains);
    });
  }

  private static void extend(Inventory.Builder inventory, String chain, long sequence) {
    for (ChainExtent.Builder extent : inventory.getChainsBuilderList()) {
      if (extent.getChain().equals(chain)) {
        extent.setLastSequence(Math.max(sequence, extent.getLastSequence()));
        return;
      }
    }
    inventory.addChainsBuilder().setChain(chain).setLastSequence(sequence);
  }

  private synchronized void changeInventory(Consumer<Inventory.Builder> change) throws IOException {
    Inventory.Builder builder = inventory.toBuilder();
    change.accept(builder);
    Inventory next = builder.build();
    if (!stored || !next.equals(inventory)) {
      stored = false; // a write that fails may still have replaced it
      put(ObjectNames.inventory(generation), next.toByteArray());
      inventory = next;
      stored = true;
    }
  }

  @Override
  public void close() {
    lease.close();
  }
}
