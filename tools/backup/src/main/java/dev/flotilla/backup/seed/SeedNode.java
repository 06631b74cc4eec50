package dev.flotilla.backup.seed;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import java.util.concurrent.CompletableFuture;

/**
 * A client for the calls in {@code restore.proto}, which upload a seed (the initial state of a
 * restored group) to one node and start a replica from it. Every future completes within a timeout.
 */
public interface SeedNode {
  /** Returns the node's name, for messages. */
  String name();

  CompletableFuture<NodeStatus> status();

  CompletableFuture<SeedList> list();

  CompletableFuture<?> beginUpload(Seed seed);

  CompletableFuture<?> write(SeedChunk chunk);

  /** Completes an upload: the node verifies the files and makes them durable. */
  CompletableFuture<?> completeUpload(SeedId seed);

  /** Starts the node's replica from a completely uploaded seed. The RPC's name is {@code Found}. */
  CompletableFuture<?> bootstrap(SeedId seed);

  CompletableFuture<?> discard(SeedId seed);
}
