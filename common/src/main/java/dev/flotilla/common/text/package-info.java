/**
 * Decoding and parsing of user-supplied text: configuration, access, token and certificate files,
 * and the input of commands. The readers accept the encodings and line endings that common editors
 * and Windows produce, and report the cause when an input is unreadable.
 *
 * <p>Each kind of value has a single parser, which serves files, command-line flags, environment
 * variables and HTTP parameters: {@link dev.flotilla.common.text.Durations}, {@link
 * dev.flotilla.common.text.Sizes}, {@link dev.flotilla.common.text.Booleans} and {@link
 * dev.flotilla.common.text.Times}. None of them depends on the locale.
 */
@NullMarked
package dev.flotilla.common.text;

import org.jspecify.annotations.NullMarked;
