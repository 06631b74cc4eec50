/**
 * The load of all balancers together. Each posts a summary to the {@link
 * dev.flotilla.control.load.LoadBoard} of every voter of {@code meta}, and reads the others' there.
 * That needs no leader, so it also works during the outages that it is to explain.
 */
@NullMarked
package dev.flotilla.control.load;

import org.jspecify.annotations.NullMarked;
