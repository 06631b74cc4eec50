/** Command-line options (picocli mixins and converters) that several commands share. */
@NullMarked
package dev.flotilla.launcher.options;

import org.jspecify.annotations.NullMarked;
