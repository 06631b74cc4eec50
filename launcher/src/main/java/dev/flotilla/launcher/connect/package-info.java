/**
 * Connections from the command line to a running cluster, through a balancer's HTTP API or directly
 * to the nodes, with their options and shared operations such as waiting for readiness.
 */
@NullMarked
package dev.flotilla.launcher.connect;

import org.jspecify.annotations.NullMarked;
