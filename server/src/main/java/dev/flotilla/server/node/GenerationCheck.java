package dev.flotilla.server.node;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.raft.env.NodeLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Filters the updates from the metadata group, so that a node never acts on those of another
 * generation. A node with data from before a restore would otherwise register in the restored
 * cluster, and delete the replicas that this cluster does not assign to it. Those replicas may hold
 * the only copy of the writes made after the backup.
 *
 * @param storedVersions has the node's generation, which only a node without data may change
 * @param knownRevision supplies the revision of the last cluster state that the node has accepted
 */
record GenerationCheck(
    String node,
    NodeLevel storedVersions,
    LongSupplier knownRevision,
    Consumer<NodeStopReason> stopNode,
    Consumer<MetaCopy> next)
    implements Consumer<MetaCopy> {

  @Override
  public void accept(MetaCopy metadata) {
    long generation = ClusterState.generationOf(metadata);
    if (tryJoin(generation)) {
      next.accept(metadata);
    } else if (generation != 0 && metadata.revision() > knownRevision.getAsLong()) {
      stopNode.accept(
          new NodeStopReason(
              /* removed= */ false,
              ("The cluster was restored from a backup, and %s has data from before that. Keep its"
                      + " folder if you need those writes. With an empty folder it joins again.")
                  .formatted(node)));
    }
  }

  /** Returns whether the node belongs to the generation, which a node without data adopts. */
  private boolean tryJoin(long generation) {
    try {
      return generation == storedVersions.generation() || storedVersions.joinGeneration(generation);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
