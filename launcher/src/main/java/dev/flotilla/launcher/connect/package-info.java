/**
 * Client connections from the command line to a running cluster, either through a balancer's HTTP
 * API or directly to the nodes. The package also contains the connection options, and operations
 * that several commands share, such as waiting for readiness.
 */
@NullMarked
package dev.flotilla.launcher.connect;

import org.jspecify.annotations.NullMarked;
