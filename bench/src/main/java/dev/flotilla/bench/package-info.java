/** The {@code flotilla bench} command: options and reports. */
@NullMarked
package dev.flotilla.bench;

import org.jspecify.annotations.NullMarked;
