/** The one cluster of processes that every change is tested with. Begin at {@code CoreIT}. */
@NullMarked
package dev.flotilla.system.core;

import org.jspecify.annotations.NullMarked;
