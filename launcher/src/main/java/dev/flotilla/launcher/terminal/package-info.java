/**
 * Terminal handling for the command line: coloured output, tables, progress lines, JSON output mode
 * and stop signals.
 */
@NullMarked
package dev.flotilla.launcher.terminal;

import org.jspecify.annotations.NullMarked;
