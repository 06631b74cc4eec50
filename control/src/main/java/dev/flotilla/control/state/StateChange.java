package dev.flotilla.control.state;

import com.google.protobuf.MessageLite;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * An optimistic transaction on the cluster's metadata, built from one {@link ClusterState}
 * snapshot. The writes commit atomically, and only if every written or required record is unchanged
 * since that snapshot. A change based on stale state, or one that races with another writer, is
 * therefore harmless.
 */
public final class StateChange {
  private final ClusterState baseState;

  /** The writes by key, where an empty value means deletion. */
  private final SortedMap<String, Optional<MessageLite>> writes = new TreeMap<>();

  private final SortedSet<String> requiredKeys = new TreeSet<>();
  private final SortedSet<String> requiredPrefixes = new TreeSet<>();

  public StateChange(ClusterState baseState) {
    this.baseState = baseState;
  }

  /** Adds the key to the read set, so that the change commits only if the key is unchanged. */
  public StateChange requireUnchanged(String key) {
    requiredKeys.add(key);
    return this;
  }

  /** Requires that no record under the prefix was added or changed. Deletions are not detected. */
  public StateChange requireNoWrites(String prefix) {
    requiredPrefixes.add(prefix);
    return this;
  }

  /** Writes a group's desired state. */
  public StateChange put(GroupSpec spec) {
    return put(StateKeys.GROUP_SPECS + spec.getId(), spec);
  }

  /** Writes a group's current members. */
  public StateChange put(GroupLayout group) {
    return put(StateKeys.GROUPS + group.getId(), group);
  }

  public StateChange put(NodeSpec node) {
    return put(StateKeys.NODES + node.getId(), node);
  }

  /** Writes the record of a slot migration, under its source group. */
  public StateChange put(Move move) {
    return put(StateKeys.SLOT_MOVES + move.getSource(), move);
  }

  /** Writes the assignment of slots to groups. */
  public StateChange put(ClusterLayout table) {
    return put(StateKeys.SLOTS, table);
  }

  public StateChange put(ClusterLevel level) {
    return put(StateKeys.FEATURE_LEVEL, level);
  }

  /** Lets a driver of release 0.7 run slot moves too, should it lead the metadata group. */
  public void allowSlotMoves() {
    if (!baseState.slotMigrationEnabled()) {
      put(ClusterState.levelRecord(baseState.featureLevel()));
    }
  }

  /** Writes the limits that the groups apply to commands, such as the maximum value size. */
  public StateChange put(Settings settings) {
    return put(StateKeys.SETTINGS, settings);
  }

  /** Writes the start time and statistics of the last change that required slots to migrate. */
  public StateChange put(Resharding resharding) {
    return put(StateKeys.RESHARDING, resharding);
  }

  public StateChange put(String key, MessageLite record) {
    writes.put(key, Optional.of(record));
    return requireUnchanged(key);
  }

  public StateChange delete(String key) {
    writes.put(key, Optional.empty());
    return requireUnchanged(key);
  }

  public boolean isEmpty() {
    return writes.isEmpty();
  }

  /** Returns the state after this change, assuming no other writes. */
  public ClusterState result() {
    return result(baseState.revision() + 1);
  }

  /** Returns the state after this change commits at the revision, assuming no other writes. */
  public ClusterState result(long revision) {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>(baseState.rawEntries().entries());
    writes.forEach((key, record) ->
        record.ifPresentOrElse(
            written -> entries.put(key, new MetaCopy.Entry(written.toByteString(), revision)),
            () -> entries.remove(key)));
    return ClusterState.of(new MetaCopy(revision, entries)).orElseThrow();
  }

  public MetaTransaction toTransaction() {
    MetaTransaction transaction = new MetaTransaction();
    requiredKeys.forEach(key -> transaction.ifRevision(key, baseState.revisionOf(key)));
    requiredPrefixes.forEach(prefix -> transaction.ifNotWrittenAfter(prefix, baseState.revision()));
    writes.forEach((key, record) ->
        record.ifPresentOrElse(
            written -> transaction.put(key, written.toByteString()),
            () -> transaction.delete(key)));
    return transaction;
  }
}
