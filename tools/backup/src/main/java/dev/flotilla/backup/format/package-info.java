/**
 * The storage format of backups: object names and encoding. The messages are in {@code
 * archive.proto}.
 *
 * <pre>
 * GENERATION/inventory                    catalog of what must exist, or only a format marker
 * GENERATION/inventories/NUMBER           versions of the catalog; the highest is current
 * GENERATION/backups/ID                   a backup's manifest, written last
 * GENERATION/objects/HASH                 chunks of checkpoints, and the log up to a backup's cut
 * GENERATION/log/CHAIN/FIRST-LAST[-TIMES] a segment: log entries and cuts of all groups
 * GENERATION/started/ID                   empty; marks that a backup has begun to upload files
 * </pre>
 *
 * <p>The marker and the numbered inventories are used from feature level 5 on. The marker makes
 * release 0.3, which knows only a single inventory, reject the generation.
 *
 * <p>A generation is one timeline of a cluster: bootstrapping, restoring or rolling back the
 * cluster starts a new one. A cut is a consistent set of log positions, one per group. A chain is a
 * gap-free run of archived log, named after the backup that began it. A chain's segments have
 * sequence numbers from 1, and a merged segment covers a range of them. A segment's name contains
 * that range and the timestamps of its first and last cut, so a listing alone shows which times can
 * be restored.
 *
 * <p>Every object has an envelope: the magic {@code FLBK}, two bytes of format version, one byte
 * that says whether the content is encrypted, the content, and a CRC32C of the object's name and
 * all preceding bytes. The checksum needs no encryption key, so it distinguishes damage from a
 * wrong key.
 */
@NullMarked
package dev.flotilla.backup.format;

import org.jspecify.annotations.NullMarked;
