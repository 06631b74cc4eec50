package dev.flotilla.server.layout;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.Genesis;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Writes the first state to {@code meta}, unless it has one. Each future says whether it was
 * written.
 */
public final class MetaFounding {
  /** More than the revisions by which a node's last state can be behind the lost {@code meta}. */
  private static final long REVISION_MARGIN = 1_000_000_000;

  private final Function<byte[], CompletableFuture<byte[]>> meta;

  /**
   * @param meta proposes a command to that group
   */
  public MetaFounding(Function<byte[], CompletableFuture<byte[]>> meta) {
    this.meta = meta;
  }

  /** Founds a new cluster. */
  public CompletableFuture<Boolean> found(Genesis genesis) {
    return commit(genesis.found());
  }

  /**
   * Founds a {@code meta} that has lost its data. The ids of moves are its revisions, and groups
   * refuse an id below their last one, so the revisions continue above the lost ones.
   */
  public CompletableFuture<Boolean> restore(ClusterState last) {
    MetaTransaction write = ifEmpty();
    LayoutFile.entriesOf(last).forEach((key, entry) -> write.put(key, entry.value()));
    if (last.level() < Levels.V0_2) {
      return commit(write);
    }
    Command.Builder raise =
        Command.newBuilder()
            .setLevel(last.level())
            .setRaiseRevision(
                RaiseRevision.newBuilder().setRevision(last.revision() + REVISION_MARGIN));
    // A node that starts may lead meta before it has read it, and raising compacts the history.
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
    return meta.apply(command.build().toByteArray()).thenApply(MetaFounding::check);
  }

  private static CommandResult check(byte[] answer) {
    CommandResult result;
    try {
      result = CommandResult.parseFrom(answer);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the answer of meta cannot be read", e);
    }
    if (result.getStatus() != Status.STATUS_OK) {
      throw new IllegalStateException("the layout was refused: " + result.getMessage());
    }
    return result;
  }
}
