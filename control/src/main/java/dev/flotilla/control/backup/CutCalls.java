package dev.flotilla.control.backup;

import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The steps of a cut on one node. Every future completes in bounded time, and is empty when the
 * node did not answer.
 */
public interface CutCalls {
  CompletableFuture<Optional<HoldReply>> hold(int node, String address, HoldRequest request);

  CompletableFuture<Optional<ReleaseReply>> release(
      int node, String address, ReleaseRequest request);
}
