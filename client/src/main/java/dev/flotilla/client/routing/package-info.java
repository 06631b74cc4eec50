/**
 * Client-side request routing: from key to slot, group, leader and node, with retries. Time,
 * timers, randomness and connections are injected, so that the deterministic simulator runs this
 * code unchanged. Nothing here blocks.
 *
 * <p>This package has the shared types: the layout, the options and the environment. The subpackage
 * {@code request} defines requests and services, {@code leader} tracks and finds leaders, {@code
 * call} sends and retries one request, and {@code scan} iterates over all groups.
 *
 * <p>Internal: may change at any time. Public only for the balancer, the command line and the
 * simulator.
 */
@NullMarked
package dev.flotilla.client.routing;

import org.jspecify.annotations.NullMarked;
