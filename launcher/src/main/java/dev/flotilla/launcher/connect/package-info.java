/**
 * How commands reach a running cluster: a balancer's HTTP API, or the nodes directly. It has the
 * options that say where they are, and the steps on these connections that several commands take.
 */
@NullMarked
package dev.flotilla.launcher.connect;

import org.jspecify.annotations.NullMarked;
