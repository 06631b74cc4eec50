package dev.flotilla.backup.seed;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import java.util.concurrent.CompletableFuture;

/** The calls of restore.proto to one node. Every future completes within a time limit. */
public interface SeedNode {
  /** For messages. */
  String name();

  CompletableFuture<NodeStatus> status();

  CompletableFuture<SeedList> list();

  CompletableFuture<?> begin(Seed seed);

  CompletableFuture<?> write(SeedChunk chunk);

  CompletableFuture<?> seal(SeedId seed);

  CompletableFuture<?> found(SeedId seed);

  CompletableFuture<?> discard(SeedId seed);
}
