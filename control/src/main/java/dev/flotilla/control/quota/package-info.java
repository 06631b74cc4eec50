/**
 * Quotas: limits for the bytes under a prefix, over all groups.
 *
 * <p>{@code meta} has the list, and each group counts its own part. Twice a second the {@code
 * QuotaKeeper}, which runs beside the leader of {@code meta}, does this:
 *
 * <ol>
 *   <li>It asks every group for its counts, and adds them up ({@code QuotaSurvey}).
 *   <li>It sends the rules through the log of each group that has others. They say which quotas are
 *       full. The group refuses writes when it applies them, so a refusal is final like any answer,
 *       and no write waits for a sum.
 *   <li>If an evicting quota is exceeded, it gives each group a goal in proportion to its evictable
 *       bytes. The group's leader chooses the keys, and a command deletes those that have not
 *       changed ({@code GroupEviction}).
 * </ol>
 *
 * <p>The keeper stores only the result of a recount ({@code QuotaRecount}) and the counters of
 * removed groups. A goal is a number of bytes to keep, so a step that comes twice evicts no more
 * than one does. A quota stays full for ten seconds unless it is said again, so without a keeper
 * writes go on. A group that is silent or still counting can only make the sum too low, once its
 * last answer is ten seconds old.
 */
@NullMarked
package dev.flotilla.control.quota;

import org.jspecify.annotations.NullMarked;
