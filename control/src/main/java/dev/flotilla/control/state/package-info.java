/** The state of the cluster as the group {@code meta} stores it, and compared writes to it. */
@NullMarked
package dev.flotilla.control.state;

import org.jspecify.annotations.NullMarked;
