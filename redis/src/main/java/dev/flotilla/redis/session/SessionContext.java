package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.lane.DirectSets;
import dev.flotilla.redis.lane.LaneScheduler;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.LargeMemory;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.waiting.Waiters;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * What the sessions of one connection loop share. They reach {@code lanes} and the components after
 * it only by messages through {@code link}.
 *
 * @param maxValueBytes the groups' limit of a value
 */
public record SessionContext(
    CommandTable table,
    IntSupplier maxValueBytes,
    InputLimits inputLimits,
    LargeMemory largeMemory,
    EngineEvents events,
    EngineEnvironment environment,
    LoopLink link,
    ReadPath reads,
    DirectSets directSets,
    LaneScheduler lanes,
    DatabaseListing listing,
    Waiters waiters,
    IdlePops idlePops,
    Broker broker,
    TrackedKeys trackedKeys) {

  /** Starts asynchronous work on the engine loop, after this loop's earlier messages. */
  <T> CompletableFuture<T> askEngine(Supplier<CompletableFuture<T>> work) {
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    CompletableFuture<T> result = arrived.thenCompose(_ -> work.get());
    link.toEngine().execute(() -> arrived.complete(true));
    return result;
  }

  /** The same context for a port with other commands. */
  public SessionContext withTable(CommandTable other) {
    return new SessionContext(
        other,
        maxValueBytes,
        inputLimits,
        largeMemory,
        events,
        environment,
        link,
        reads,
        directSets,
        lanes,
        listing,
        waiters,
        idlePops,
        broker,
        trackedKeys);
  }
}
