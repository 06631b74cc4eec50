/**
 * The service of {@code backup run}. It has three tasks, which its owner repeats, each on a thread
 * of its own or all in turn:
 *
 * <ol>
 *   <li>collect: take a cut, and copy what the groups have committed into segments in the spool
 *   <li>upload: move segments from the spool to the target, in order
 *   <li>maintain: take a backup when one is due, prune, and merge small segments
 * </ol>
 *
 * <p>Collecting never calls the target, so it goes on while the target is down. When the spool is
 * full it pauses, and the nodes keep the log as far as their limit allows. If they compact it, the
 * chain ends with a gap. The next cut begins a new chain, which needs a new backup.
 *
 * <p>From level 5 on, a group that is added joins the chain with its first entry, and needs no new
 * backup.
 *
 * <p>If the cluster's log is not the archived one, its nodes' folders were put back from a copy.
 * The service then begins a new generation, so that the two histories share no folder.
 *
 * <h2>Outages</h2>
 *
 * <ul>
 *   <li>While {@code meta} has no leader, the log waits in the spool, as it does while the target
 *       is down.
 *   <li>A minute without a cut is a gap. The logs of the groups that were in an earlier cut are
 *       still archived, for {@code restore --to end}.
 *   <li>When a new generation begins, what was still in the spool is never uploaded. If the nodes'
 *       folders were put back from a copy that is older than the service's start, the service ends.
 *   <li>If objects disappear from the target, the next round of pruning notices it, and the service
 *       takes a new backup.
 *   <li>The end of the log enters the inventory once a minute. If the service was killed and that
 *       minute is lost too, only its next start notices.
 * </ul>
 *
 * <p>The service needs the cluster and the target to start. Later it logs each failure and tries
 * again, unless the cluster refuses it or another writer has taken over.
 */
@NullMarked
package dev.flotilla.backup.service;

import org.jspecify.annotations.NullMarked;
