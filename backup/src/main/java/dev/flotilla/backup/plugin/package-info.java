/**
 * What the module {@code backup-plugins} provides: S3 and encryption. Their libraries are in a
 * folder of their own, which only the commands for backups load, and only when they need it.
 */
@NullMarked
package dev.flotilla.backup.plugin;

import org.jspecify.annotations.NullMarked;
