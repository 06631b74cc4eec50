/** Tests that the documentation matches the code. */
@NullMarked
package dev.flotilla.system.docs;

import org.jspecify.annotations.NullMarked;
