package dev.flotilla.server.node;

/** The faults that a node's HTTP port can inject, where chaos is enabled. */
record NodeChaos(CuttableTransport transport, MoveBreakpoint moves) {}
