/** Work in the background: its budget, its repetition, and the record of its failures. */
@NullMarked
package dev.flotilla.proto.task;

import org.jspecify.annotations.NullMarked;
