/** Starts the clusters of all tests, and connects to them. */
@NullMarked
package dev.flotilla.system.cluster;

import org.jspecify.annotations.NullMarked;
