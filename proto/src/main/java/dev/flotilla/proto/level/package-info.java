/** The levels that gate new commands and formats during an upgrade. */
@NullMarked
package dev.flotilla.proto.level;

import org.jspecify.annotations.NullMarked;
