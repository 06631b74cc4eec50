package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.lane.DirectSets;
import dev.flotilla.redis.lane.LaneScheduler;
import dev.flotilla.redis.lane.WatchMarks;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.waiting.Waiters;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The dependencies shared by all sessions (the states of Redis connections) on one event loop. The
 * components from {@code lanes} onwards belong to the engine loop (the one event loop that owns the
 * state shared by all connections), so sessions reach them only by messages through {@code link}.
 *
 * @param maxValueBytes supplies the size up to which a string is stored in one record
 * @param inputLimits the limits on the bytes and keys of one command or MULTI
 * @param events the metrics listener
 * @param environment the clocks, randomness and threads
 * @param reads serves read-only commands from this event loop's cache
 * @param directSets sends SET commands that have no option but EX or PX to their groups' leaders,
 *     bypassing the lanes
 * @param watchMarks marks the absent keys that a connection watches
 * @param lanes queues commands and runs them in batches
 * @param listing lists and deletes the keys of whole databases
 * @param waiters the wait queues of blocked commands
 * @param idlePops lets a command such as BRPOP block without first reading its keys, if one with
 *     the same keys and options is already blocked
 * @param broker the pub/sub broker
 * @param trackedKeys the tracking table of CLIENT TRACKING
 */
public record SessionContext(
    CommandTable table,
    IntSupplier maxValueBytes,
    InputLimits inputLimits,
    EngineEvents events,
    EngineEnvironment environment,
    LoopLink link,
    ReadPath reads,
    DirectSets directSets,
    WatchMarks watchMarks,
    LaneScheduler lanes,
    DatabaseListing listing,
    Waiters waiters,
    IdlePops idlePops,
    Broker broker,
    TrackedKeys trackedKeys) {

  /** Starts asynchronous work on the engine loop, after this loop's earlier messages. */
  <T> CompletableFuture<T> callOnEngine(Supplier<CompletableFuture<T>> work) {
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    CompletableFuture<T> result = arrived.thenCompose(_ -> work.get());
    link.toEngine().execute(() -> arrived.complete(true));
    return result;
  }

  /** Returns a copy of this context for a port that offers a different set of commands. */
  public SessionContext withTable(CommandTable other) {
    return new SessionContext(
        other,
        maxValueBytes,
        inputLimits,
        events,
        environment,
        link,
        reads,
        directSets,
        watchMarks,
        lanes,
        listing,
        waiters,
        idlePops,
        broker,
        trackedKeys);
  }
}
