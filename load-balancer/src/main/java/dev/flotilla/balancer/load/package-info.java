/**
 * What callers ask of the cluster. Each operation of each protocol ends in one {@link
 * dev.flotilla.balancer.load.OperationRecord}, as its caller sent it: before commands are merged,
 * and however often it was tried.
 */
@NullMarked
package dev.flotilla.balancer.load;

import org.jspecify.annotations.NullMarked;
