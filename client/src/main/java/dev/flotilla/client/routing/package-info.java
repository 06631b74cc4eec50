/**
 * Routing of requests: from key to slot, group, leader and node, with retries. Time, timers,
 * randomness and connections come through constructors, so that the simulator runs this code
 * unchanged. Nothing here blocks.
 *
 * <p>This package has what all parts share: the layout, the options and the environment. {@code
 * request} says what can be asked, {@code leader} whom to ask, and {@code call} sends one request
 * until it has an answer. {@code scan} walks over all groups through any service of {@code
 * request}.
 *
 * <p>Internal: may change at any time. Public only for the balancer, the command line and the
 * simulator.
 */
@NullMarked
package dev.flotilla.client.routing;

import org.jspecify.annotations.NullMarked;
