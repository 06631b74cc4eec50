/** Where backups are stored: named objects in a folder or a bucket. */
@NullMarked
package dev.flotilla.backup.storage;

import org.jspecify.annotations.NullMarked;
