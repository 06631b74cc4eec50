/**
 * Starts a node or a balancer from a cluster file, without a command line. Internal: may change at
 * any time.
 */
@NullMarked
package dev.flotilla.server;

import org.jspecify.annotations.NullMarked;
