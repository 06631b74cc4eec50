package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.lane.Lanes;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.pubsub.Broker;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.waiting.Waiters;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;

/**
 * What the sessions of one balancer work with.
 *
 * @param maxValueBytes the groups' limit of a value
 */
public record SessionContext(
    CommandTable table,
    IntSupplier maxValueBytes,
    EngineEnvironment environment,
    Lanes lanes,
    DatabaseListing listing,
    Waiters waiters,
    Broker broker,
    TrackedKeys trackedKeys,
    RandomGenerator random) {}
