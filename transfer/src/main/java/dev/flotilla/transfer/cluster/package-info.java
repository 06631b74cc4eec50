/** A cluster's sharded keys as a source and a target. */
@NullMarked
package dev.flotilla.transfer.cluster;

import org.jspecify.annotations.NullMarked;
