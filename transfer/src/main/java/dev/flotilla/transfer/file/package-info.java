/** Input, output and temporary files, whatever their format. */
@NullMarked
package dev.flotilla.transfer.file;

import org.jspecify.annotations.NullMarked;
