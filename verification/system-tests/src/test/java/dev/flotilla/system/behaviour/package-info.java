/**
 * Compares behaviour with the last release. {@link dev.flotilla.system.behaviour.Player} runs the
 * steps in {@code resources/behaviour} against a cluster, once to record a release and again in
 * each build.
 */
@NullMarked
package dev.flotilla.system.behaviour;

import org.jspecify.annotations.NullMarked;
