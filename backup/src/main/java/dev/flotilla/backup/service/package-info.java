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
 */
@NullMarked
package dev.flotilla.backup.service;

import org.jspecify.annotations.NullMarked;
