/**
 * The HTTP API for operators and the dashboard, as Spring controllers. A method that returns no
 * future or publisher runs on a virtual thread and may block. Who may call what stands in the
 * access table of {@code dev.flotilla.balancer.web}.
 */
@NullMarked
package dev.flotilla.balancer.operator;

import org.jspecify.annotations.NullMarked;
