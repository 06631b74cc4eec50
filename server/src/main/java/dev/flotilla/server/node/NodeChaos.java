package dev.flotilla.server.node;

/**
 * The fault injection hooks that a node's HTTP port controls when chaos testing is enabled.
 *
 * @param transport simulates network partitions
 * @param slotMigrations pauses slot migrations
 */
record NodeChaos(PartitionableTransport transport, MoveBreakpoint slotMigrations) {}
