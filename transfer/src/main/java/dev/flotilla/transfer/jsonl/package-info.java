/**
 * Flotilla's own export format: one JSON object per line, as {@code docs/operate/export.md}
 * describes.
 */
@NullMarked
package dev.flotilla.transfer.jsonl;

import org.jspecify.annotations.NullMarked;
