package dev.flotilla.server.layout;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.raft.transport.CallRules;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which calls a node accepts, based on the newest cluster state that it knows. The rules
 * restrict access to the metadata group, enforce the feature level, and recognize membership
 * changes that belong to a planned replica move.
 */
public record MetaRules(int metaGroupId, Supplier<Optional<ClusterState>> state)
    implements CallRules {
  /** The keys that describe the layout (the groups, nodes and slots), which any client may read. */
  private static final KeyInterval LAYOUT_KEYS =
      KeyInterval.ofPrefix(ByteString.copyFromUtf8(StateKeys.PREFIX));

  /** A key that never exists (a zero byte), which clients read to wait for the next revision. */
  private static final KeyInterval NO_KEY = KeyInterval.ofKey(KeyInterval.UNBOUNDED);

  @Override
  public @Nullable String rejectionReason(Request request, int clientLevel, boolean privileged) {
    if (clientLevel < Levels.MINIMUM) {
      return "this client or balancer is of Flotilla %s: update the jar to %s or later"
          .formatted(Levels.release(clientLevel), Levels.release(Levels.MINIMUM));
    }
    if (privileged
        || request.getGroup() != metaGroupId
        || (request.hasQuery() && readsLayoutOnly(request.getQuery()))) {
      return null;
    }
    return "the group meta is for nodes, balancers and operators; others may read its layout only";
  }

  /**
   * Returns a retryable error message if the command needs a higher feature level than the cluster
   * has, or null otherwise. A replica of an earlier release would execute such a command
   * differently and diverge. The error is retryable because the level may just have been raised,
   * and the client or balancer may have learned of that before this node. Only the commands of KV
   * groups, which own the slots, are checked.
   */
  @Override
  public @Nullable String retryReason(Request request) {
    ClusterState current = request.hasCommand() ? state.get().orElse(null) : null;
    if (current == null || current.featureLevel() >= Levels.NEWEST) {
      return null;
    }
    GroupLayout group = current.groups().get(request.getGroup());
    if (group == null || group.getKind() != GroupKind.GROUP_KIND_KV) {
      return null;
    }
    int requiredLevel = CommandOperation.levelOf(request.getCommand());
    return requiredLevel <= Math.max(Levels.MINIMUM, current.featureLevel())
        ? null
        : "this command needs level %d and the cluster has %d; run flotilla upgrade finalize"
            .formatted(requiredLevel, current.featureLevel());
  }

  /**
   * Returns whether the query reads no data beyond {@link #LAYOUT_KEYS}. The metadata group's other
   * keys include password and token hashes.
   */
  private static boolean readsLayoutOnly(ByteString bytes) {
    Query query;
    try {
      query = Query.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
    return switch (query.getOpCase()) {
      case RANGE -> isLayout(query.getRange().getKey(), query.getRange().getRangeEnd());
      case EVENTS -> isLayout(query.getEvents().getKey(), query.getEvents().getRangeEnd());
      case STATE, OP_NOT_SET -> true;
      default -> false;
    };
  }

  private static boolean isLayout(ByteString key, ByteString rangeEnd) {
    KeyInterval keys = KeyInterval.of(key, rangeEnd);
    return LAYOUT_KEYS.covers(keys) || keys.equals(NO_KEY);
  }

  @Override
  public boolean hasPlannedChanges() {
    return state.get().stream()
        .flatMap(current -> current.groupSpecs().values().stream())
        .anyMatch(GroupSpec::hasReplicaMove);
  }

  /** Returns whether the change affects only the two nodes of the group's planned replica move. */
  @Override
  public boolean isPlanned(ChangeMembersRequest change) {
    GroupSpec spec =
        state.get().map(current -> current.groupSpecs().get(change.getGroup())).orElse(null);
    if (spec == null || !spec.hasReplicaMove()) {
      return false;
    }
    ReplicaMove move = spec.getReplicaMove();
    return switch (change.getChangeCase()) {
      case REPLACE ->
          change.getReplace().getNode() == move.getFrom()
              && change.getReplace().getReplacement().getNode() == move.getTo();
      case REMOVE ->
          change.getRemove().getNode() == move.getTo()
              || change.getRemove().getNode() == move.getFrom();
      case ADD -> change.getAdd().getNode() == move.getTo();
      case CHANGE_NOT_SET -> false;
    };
  }
}
