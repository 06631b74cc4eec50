/**
 * Usage hints for Redis users: recognises Redis commands and options in command-line input, so that
 * error messages can suggest the Flotilla equivalent.
 */
@NullMarked
package dev.flotilla.launcher.hints;

import org.jspecify.annotations.NullMarked;
