/**
 * Server startup: starts a node or a balancer from the cluster's configuration file, independently
 * of the command-line interface. This package is internal, and may change at any time.
 */
@NullMarked
package dev.flotilla.server;

import org.jspecify.annotations.NullMarked;
