package dev.flotilla.control.backup;

import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The RPCs for taking a consistent cut (one log position per group, all at the same instant). Every
 * future completes in bounded time, with an empty result if the node did not respond.
 */
public interface CutCalls {
  /** Asks the node to block writes in the groups it leads, and to report where their logs end. */
  CompletableFuture<Optional<HoldReply>> hold(int node, String address, HoldRequest request);

  /** Asks the node to unblock writes, and to confirm the log positions that it reported. */
  CompletableFuture<Optional<ReleaseReply>> release(
      int node, String address, ReleaseRequest request);
}
