/**
 * The service provider interface for S3 storage and encryption, which the module {@code
 * backup-plugins} implements. Their libraries are in a separate directory, which only the backup
 * commands load, on demand.
 */
@NullMarked
package dev.flotilla.backup.plugin;

import org.jspecify.annotations.NullMarked;
