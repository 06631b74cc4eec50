/** What the leader of {@code meta} decides for backups: cuts, and who may write to a target. */
@NullMarked
package dev.flotilla.control.backup;

import org.jspecify.annotations.NullMarked;
