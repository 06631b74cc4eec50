/**
 * JSON Lines import and export. This is Flotilla's native export format, with one JSON object per
 * line, as {@code docs/reference/export-format.md} describes.
 */
@NullMarked
package dev.flotilla.transfer.jsonl;

import org.jspecify.annotations.NullMarked;
