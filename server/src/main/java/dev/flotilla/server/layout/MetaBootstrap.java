package dev.flotilla.server.layout;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Writes the initial cluster state to the metadata group, unless the group already has a state. The
 * returned futures complete with whether the state was written.
 */
public final class MetaBootstrap {
  /**
   * An upper bound on how many revisions a node's cached state can lag behind a metadata group
   * whose data was lost.
   */
  private static final long REVISION_MARGIN = 1_000_000_000;

  private final Function<byte[], CompletableFuture<byte[]>> proposer;

  /** Creates an instance, given a function that proposes a command to the metadata group. */
  public MetaBootstrap(Function<byte[], CompletableFuture<byte[]>> proposer) {
    this.proposer = proposer;
  }

  /**
   * Returns the highest level that all responding nodes support. Nodes refuse peers that lack the
   * cluster's level, so a higher one would lock those of the previous release out.
   */
  public static int commonLevel(List<NodeStatus> peers) {
    return peers.stream()
        .mapToInt(NodeStatus::getNewestLevel)
        .filter(newest -> newest >= Levels.MINIMUM)
        .reduce(Levels.NEWEST, Math::min);
  }

  /** Writes the initial state of a new cluster. */
  public CompletableFuture<Boolean> bootstrap(InitialClusterState state, int level) {
    return commit(state.bootstrapTransaction(level));
  }

  /**
   * Restores a metadata group that has lost its data from a node's cached state. Revisions continue
   * above the lost ones, because they serve as the ids of slot migrations, and a group rejects an
   * id below the last that it has seen.
   */
  public CompletableFuture<Boolean> restore(ClusterState last) {
    MetaTransaction write = ifEmpty();
    LayoutFile.entriesOf(last).forEach((key, entry) -> write.put(key, entry.value()));
    if (last.requiresSecret()) {
      // The users are lost. Nobody gets in until flotilla access recover has made a token.
      write.put(StateKeys.ACCESS, AccessTable.newBuilder().setEnabled(true).build().toByteString());
    }
    Command.Builder raise =
        Command.newBuilder()
            .setLevel(Levels.MINIMUM)
            .setRaiseRevision(
                RaiseRevision.newBuilder().setRevision(last.revision() + REVISION_MARGIN));
    // Check first that the group is empty, because raising the revision would discard an intact
    // group's history. A starting node may lead an intact group without having read its state yet.
    return commit(ifEmpty())
        .thenCompose(isEmpty ->
            isEmpty
                ? execute(raise).thenCompose(_ -> commit(write))
                : CompletableFuture.completedFuture(false));
  }

  private static MetaTransaction ifEmpty() {
    return new MetaTransaction().ifRevision(StateKeys.SLOTS, 0);
  }

  private CompletableFuture<Boolean> commit(MetaTransaction transaction) {
    return execute(Command.newBuilder().setTxn(transaction.toProto()))
        .thenApply(result -> result.getTxn().getSucceeded());
  }

  private CompletableFuture<CommandResult> execute(Command.Builder command) {
    return proposer.apply(command.build().toByteArray()).thenApply(MetaBootstrap::parseResult);
  }

  private static CommandResult parseResult(byte[] response) {
    CommandResult result;
    try {
      result = CommandResult.parseFrom(response);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the answer of meta cannot be read", e);
    }
    if (result.getStatus() != Status.STATUS_OK) {
      throw new IllegalStateException("the layout was refused: " + result.getMessage());
    }
    return result;
  }
}
