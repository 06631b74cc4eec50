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
 * Writes that were decided on one {@link ClusterState}. They take effect together, and only if each
 * written or required record is still as it was in that state. So a decision on a stale copy, or of
 * a second driver, is harmless.
 */
public final class StateChange {
  private final ClusterState basis;

  /** Empty = deleted. */
  private final SortedMap<String, Optional<MessageLite>> writes = new TreeMap<>();

  private final SortedSet<String> requiredKeys = new TreeSet<>();
  private final SortedSet<String> requiredPrefixes = new TreeSet<>();

  public StateChange(ClusterState basis) {
    this.basis = basis;
  }

  /** Requires that a record which the decision has read is unchanged. */
  public StateChange requireUnchanged(String key) {
    requiredKeys.add(key);
    return this;
  }

  /** Requires that no record with the prefix was added or changed. A deleted one goes unnoticed. */
  public StateChange requireNoWrites(String prefix) {
    requiredPrefixes.add(prefix);
    return this;
  }

  public StateChange put(GroupSpec spec) {
    return put(StateKeys.SPECS + spec.getId(), spec);
  }

  public StateChange put(GroupLayout group) {
    return put(StateKeys.GROUPS + group.getId(), group);
  }

  public StateChange put(NodeSpec node) {
    return put(StateKeys.NODES + node.getId(), node);
  }

  public StateChange put(Move move) {
    return put(StateKeys.MOVES + move.getSource(), move);
  }

  public StateChange put(ClusterLayout table) {
    return put(StateKeys.SLOTS, table);
  }

  public StateChange put(ClusterLevel level) {
    return put(StateKeys.LEVEL, level);
  }

  public StateChange put(Settings settings) {
    return put(StateKeys.SETTINGS, settings);
  }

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

  /** The state after the change, had nothing else been written. */
  public ClusterState result() {
    return result(basis.revision() + 1);
  }

  /** The same for a change that was committed at this revision. */
  public ClusterState result(long revision) {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>(basis.copy().entries());
    writes.forEach((key, record) ->
        record.ifPresentOrElse(
            written -> entries.put(key, new MetaCopy.Entry(written.toByteString(), revision)),
            () -> entries.remove(key)));
    return ClusterState.of(new MetaCopy(revision, entries)).orElseThrow();
  }

  public MetaTransaction toTransaction() {
    MetaTransaction transaction = new MetaTransaction();
    requiredKeys.forEach(key -> transaction.ifRevision(key, basis.revisionOf(key)));
    requiredPrefixes.forEach(prefix -> transaction.ifNotWrittenAfter(prefix, basis.revision()));
    writes.forEach((key, record) ->
        record.ifPresentOrElse(
            written -> transaction.put(key, written.toByteString()),
            () -> transaction.delete(key)));
    return transaction;
  }
}
