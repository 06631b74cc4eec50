/**
 * A cluster as a backup sees it: cuts, checkpoints, the log and the writer's lease, over gRPC. Its
 * calls block. The backup agent uses all of it, and a balancer the checkpoints.
 */
@NullMarked
package dev.flotilla.control.source;

import org.jspecify.annotations.NullMarked;
