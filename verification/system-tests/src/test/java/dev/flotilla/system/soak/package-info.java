/**
 * The soak test, which runs one cluster under load for up to many hours. Start reading at {@code
 * SoakIT}.
 */
@NullMarked
package dev.flotilla.system.soak;

import org.jspecify.annotations.NullMarked;
