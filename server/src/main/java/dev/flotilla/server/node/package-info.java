/**
 * Server wiring and lifecycle: starts and stops a node or balancer in this JVM, with its HTTP
 * server, metrics and logs.
 */
@NullMarked
package dev.flotilla.server.node;

import org.jspecify.annotations.NullMarked;
