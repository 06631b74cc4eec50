/** A balancer's memory under every kind of permitted load, and its release when clients leave. */
@NullMarked
package dev.flotilla.system.memory;

import org.jspecify.annotations.NullMarked;
