package dev.flotilla.mvcc;

import dev.flotilla.proto.mvcc.v1.CopiedLease;
import dev.flotilla.proto.mvcc.v1.CopyKeys;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Executes {@link CopyKeys}. Each copied value stores the id of its copy, and any other write drops
 * that id. So a copy can tell its own keys from those of clients, without a race.
 */
record KeyCopier(MvccState state, VersionedStore store, LeaseTable leases) {
  /**
   * Returns the positions of the changes that were left out.
   *
   * @throws RefusedException if the command is invalid, possibly after some of its writes
   */
  List<Integer> execute(CopyKeys copy) {
    if (Math.max(copy.getChangesCount(), copy.getLeasesCount())
        > state.settings().maxOperations()) {
      throw new RefusedException(Status.STATUS_TOO_MANY_OPERATIONS);
    }
    Set<Long> usableLeases = new HashSet<>(List.of(0L));
    for (CopiedLease lease : copy.getLeasesList()) {
      if (leases.copy(lease)) {
        usableLeases.add(lease.getId());
      }
    }
    List<Integer> kept = new ArrayList<>();
    for (int i = 0; i < copy.getChangesCount(); i++) {
      KeyValue kv = copy.getChanges(i).getKv();
      if (i == 0
          || kv.getModRevision() != copy.getChanges(i - 1).getKv().getModRevision()
          || state.isRevisionFull()) {
        state.beginRevision();
      }
      boolean isDone =
          copy.getChanges(i).getType() == Event.EventType.DELETE
              ? delete(copy, kv)
              : usableLeases.contains(kv.getLease()) && put(copy, kv);
      if (!isDone) {
        kept.add(i);
      }
    }
    return kept;
  }

  private boolean put(CopyKeys copy, KeyValue kv) {
    if (kv.getKey().isEmpty()
        || copy.getCopyId() == 0
        || kv.getVersion() < 1
        || kv.getCreateRevision() < 1
        || kv.getCreateRevision() > state.revision()) {
      throw new RefusedException(
          Status.STATUS_INVALID, "a copied key needs a name, a version and a past revision");
    }
    VersionedValue before = store.get(kv.getKey());
    if (before != null
        && !mayReplace(copy, before, copy.getOverwriteUpTo())
        && !before
            .toProto(kv.getKey(), /* withValue= */ true)
            .equals(kv.toBuilder().setModRevision(before.revision()).build())) {
      return false;
    }
    store.put(kv, before, copy.getCopyId());
    return true;
  }

  private boolean delete(CopyKeys copy, KeyValue kv) {
    VersionedValue before = store.get(kv.getKey());
    if (before != null && mayReplace(copy, before, copy.getPruneUpTo())) {
      store.delete(kv.getKey(), before, /* defer= */ true);
      return true;
    }
    return before == null;
  }

  /**
   * A client that renews a copied lease has moved to this store. The lease will expire in the
   * source, and the deletes that follow must not take that client's keys, such as its locks.
   */
  private boolean mayReplace(CopyKeys copy, VersionedValue value, long upToRevision) {
    long difference = value.copyId() ^ copy.getCopyId();
    boolean isOwn =
        value.copyId() != 0 && (copy.getResumes() ? difference >>> Integer.SIZE : difference) == 0;
    return value.revision() <= upToRevision || (isOwn && !leases.belongsToClient(value.lease()));
  }
}
