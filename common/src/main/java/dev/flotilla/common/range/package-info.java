/** Key ranges of an ordered store, shared by the state machine and its clients. */
@NullMarked
package dev.flotilla.common.range;

import org.jspecify.annotations.NullMarked;
