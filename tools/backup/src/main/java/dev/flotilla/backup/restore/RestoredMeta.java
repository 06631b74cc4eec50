package dev.flotilla.backup.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyspaceGrant;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupEpoch;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Builds the keys of a restored metadata group: those of a new cluster, plus the backup's users and
 * roles. The old metadata about nodes and processes is obsolete.
 */
final class RestoredMeta {
  private RestoredMeta() {}

  /**
   * Makes each grant for one keyspace follow it to its new id, because the old id may now be
   * another keyspace's. The grants for a keyspace that had been removed are dropped.
   */
  static AccessTable withKeyspaceIds(AccessTable access, Map<Integer, Integer> newIds) {
    AccessTable.Builder table = access.toBuilder();
    for (Role.Builder role : table.getRolesBuilderList()) {
      List<KeyspaceGrant> grants = role.build().getKeyspaceGrantsList();
      role.clearKeyspaceGrants();
      for (KeyspaceGrant grant : grants) {
        Integer id = newIds.get(grant.getGroup());
        if (id != null) {
          role.addKeyspaceGrants(grant.toBuilder().setGroup(id));
        }
      }
    }
    return table.build();
  }

  /** Returns the keys and their values. The restored logs begin at {@code origin}. */
  static SortedMap<String, ByteString> keys(
      ClusterState initialState,
      AppliedPosition origin,
      long generation,
      KvSettings settings,
      AccessTable access) {
    SortedMap<String, MessageLite> changed = new TreeMap<>();
    // The epochs of the slot table and of each group restart at the first log index.
    ClusterLayout.Builder table =
        initialState.slotTableRecord().toBuilder().setEpoch(origin.index());
    for (GroupLayout group : initialState.groups().values()) {
      GroupLayout.Builder restored = group.toBuilder();
      // Balancers and clients keep the membership with the highest log position, so this one must
      // exceed the old cluster's.
      restored.getMembersBuilder().setTerm(origin.term()).setIndex(origin.index());
      changed.put(StateKeys.GROUPS + group.getId(), restored.build());
      if (Rebuild.isKv(group)) {
        table.addGroupEpochs(
            GroupEpoch.newBuilder().setGroup(group.getId()).setEpoch(origin.index()));
      }
    }
    changed.put(StateKeys.SLOTS, table.build());
    changed.put(StateKeys.SETTINGS, settings.toProto());
    // Write the table of users and roles even if it is empty. A balancer that outlives the restore
    // replaces its copy only when it sees a newer write, and would otherwise keep the old cluster's
    // users.
    changed.put(StateKeys.ACCESS, access);

    SortedMap<String, ByteString> keys = new TreeMap<>();
    initialState.rawEntries().entries().forEach((key, entry) -> keys.put(key, entry.value()));
    changed.forEach((key, record) -> keys.put(key, record.toByteString()));
    if (access.getEnabled() && initialState.featureLevel() >= Levels.V0_8) {
      keys.put(StateKeys.SECRET_REQUIRED, ByteString.EMPTY);
    }
    keys.put(StateKeys.GENERATION, ByteString.copyFromUtf8(Long.toHexString(generation)));
    return keys;
  }
}
