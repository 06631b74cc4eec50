/**
 * Distributed storage quotas with asynchronous enforcement. A quota limits the bytes stored under a
 * key prefix across all groups.
 *
 * <p>The metadata group stores the list of quotas, and each group counts its own usage. Twice per
 * second, the {@code QuotaEnforcer} on the metadata group's leader does the following:
 *
 * <ol>
 *   <li>Queries every group for its usage, and sums the results ({@code QuotaUsageCollector}).
 *   <li>Sends the current rules, which say which quotas are full, through the Raft log of each
 *       group whose rules are outdated. Each replica checks a write against those rules when it
 *       applies the write, so all replicas reach the same result, and no write waits for the global
 *       sum.
 *   <li>If a quota with eviction is exceeded, gives each group a goal in proportion to its
 *       evictable bytes. The group's leader chooses the keys, and a command deletes those that have
 *       not changed since ({@code GroupEviction}).
 * </ol>
 *
 * <p>The enforcer persists only how many keys and writes removed groups had evicted and rejected,
 * and the result of recounting usage after an upgrade that changes how sizes are measured ({@code
 * QuotaRecount}). A goal is the number of bytes to keep rather than to delete, so a group that
 * receives it twice evicts nothing extra. Enforcement fails open: a group stops treating a quota as
 * full after ten seconds unless the enforcer renews the rule, so writes continue without an
 * enforcer. An unresponsive group's last report counts for ten seconds. After that, the group is
 * left out of the sum. The sum is also too low while a group is still scanning its existing keys to
 * initialize a new quota's usage.
 */
@NullMarked
package dev.flotilla.control.quota;

import org.jspecify.annotations.NullMarked;
