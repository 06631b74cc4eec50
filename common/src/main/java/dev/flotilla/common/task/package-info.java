/** Background tasks: throttling, periodic scheduling, and the tracking of failures. */
@NullMarked
package dev.flotilla.common.task;

import org.jspecify.annotations.NullMarked;
