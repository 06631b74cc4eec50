/** Work that repeats, and the record of its failures for logs, metrics and status. */
@NullMarked
package dev.flotilla.proto.task;

import org.jspecify.annotations.NullMarked;
