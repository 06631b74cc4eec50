/**
 * The administrative HTTP API for operators and the dashboard, implemented as Spring controllers. A
 * method that returns neither a future nor a publisher runs on a virtual thread and may block. The
 * privilege that each endpoint requires is defined in the access table of {@code
 * dev.flotilla.balancer.web}.
 */
@NullMarked
package dev.flotilla.balancer.operator;

import org.jspecify.annotations.NullMarked;
