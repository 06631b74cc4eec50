/**
 * The one reader of text that people supply: cluster, access, token and certificate files, and the
 * input of commands. It accepts what editors and Windows save, and names the cause when it cannot.
 * Durations and sizes have one form in all of them.
 */
@NullMarked
package dev.flotilla.text;

import org.jspecify.annotations.NullMarked;
