/** The object storage abstraction for backups: named objects in a directory or a bucket. */
@NullMarked
package dev.flotilla.backup.storage;

import org.jspecify.annotations.NullMarked;
