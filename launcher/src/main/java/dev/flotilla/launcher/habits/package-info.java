/** Recognises what people type out of habit from Redis, so that a message can say what fits. */
@NullMarked
package dev.flotilla.launcher.habits;

import org.jspecify.annotations.NullMarked;
