/** S3 by Amazon's SDK and encryption by Tink. Internal: may change at any time. */
@NullMarked
package dev.flotilla.backup.plugins;

import org.jspecify.annotations.NullMarked;
