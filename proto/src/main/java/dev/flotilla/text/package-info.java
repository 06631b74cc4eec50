/**
 * The one reader of text that people supply: cluster, access, token and certificate files, and the
 * input of commands. It accepts what editors and Windows save, and names the cause when it cannot.
 *
 * <p>Each kind of value has one parser, which serves files, flags, variables and routes: {@link
 * dev.flotilla.text.Durations}, {@link dev.flotilla.text.Sizes}, {@link dev.flotilla.text.Booleans}
 * and {@link dev.flotilla.text.Times}. None of them depends on the locale.
 */
@NullMarked
package dev.flotilla.text;

import org.jspecify.annotations.NullMarked;
