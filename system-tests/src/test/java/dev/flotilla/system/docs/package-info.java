/** Keeps what the documents say about the code true. */
@NullMarked
package dev.flotilla.system.docs;

import org.jspecify.annotations.NullMarked;
