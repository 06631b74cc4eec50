/**
 * Compares behaviour with the last release. {@link dev.flotilla.system.behaviour.Player} takes the
 * steps of {@code resources/behaviour} to a cluster, once to record a release, and in each build.
 */
@NullMarked
package dev.flotilla.system.behaviour;

import org.jspecify.annotations.NullMarked;
