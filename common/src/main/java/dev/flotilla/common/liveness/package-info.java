/** Failure detection: whether each Raft group answers the requests of this process. */
@NullMarked
package dev.flotilla.common.liveness;

import org.jspecify.annotations.NullMarked;
