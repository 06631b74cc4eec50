/**
 * What the HTTP protocols and the operator's routes share: the headers of an operation, its way
 * through the gate, and its answer as a status or a problem.
 */
@NullMarked
package dev.flotilla.balancer.calls;

import org.jspecify.annotations.NullMarked;
