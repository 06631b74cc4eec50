package dev.flotilla.server.node;

/** The fault injection hooks that a node's HTTP port controls when chaos testing is enabled. */
record NodeChaos(PartitionableTransport transport, MoveBreakpoint slotMigrations) {}
