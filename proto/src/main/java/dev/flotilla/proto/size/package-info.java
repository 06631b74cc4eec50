/** The rule by which the bytes of keys are counted. */
@NullMarked
package dev.flotilla.proto.size;

import org.jspecify.annotations.NullMarked;
