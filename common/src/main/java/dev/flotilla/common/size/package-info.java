/** Size accounting: the single definition of a key's size, which quotas and usage reports share. */
@NullMarked
package dev.flotilla.common.size;

import org.jspecify.annotations.NullMarked;
