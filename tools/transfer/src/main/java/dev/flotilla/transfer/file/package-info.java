/** Format-independent file I/O for imports and exports: input, output and temporary files. */
@NullMarked
package dev.flotilla.transfer.file;

import org.jspecify.annotations.NullMarked;
