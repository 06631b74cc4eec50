/**
 * The names and bytes of a target's objects. The messages are in {@code archive.proto}.
 *
 * <pre>
 * GENERATION/inventory                    what must exist; from level 5 on, only a marker
 * GENERATION/inventories/NUMBER           what must exist, from level 5 on; the highest counts
 * GENERATION/backups/ID                   a backup's manifest, written last
 * GENERATION/objects/HASH                 parts of checkpoints, and the log up to a backup's cut
 * GENERATION/log/CHAIN/FIRST-LAST[-TIMES] a segment: entries and cuts of all groups
 * GENERATION/started/ID                   empty; a backup has begun to send files
 * </pre>
 *
 * <p>A generation is one history of a cluster: founding, restoring or rolling it back begins a new
 * one. A chain is a log without a gap, and is named after the backup that began it. Its rounds are
 * numbered from 1. A segment's name has its first and last round and the labels of its first and
 * last cut, so a listing alone tells which times can be restored.
 *
 * <p>Every object is an envelope: the magic {@code FLBK}, two bytes of format version, one byte
 * that says whether the content is encrypted, the content, and a CRC32C of the object's name and
 * all bytes before it. The checksum needs no key, so it tells damage from a wrong key.
 */
@NullMarked
package dev.flotilla.backup.format;

import org.jspecify.annotations.NullMarked;
