/**
 * Storage quotas on key prefixes, with approximate LRU eviction. This package is one group's side,
 * and {@code dev.flotilla.control.quota} describes the cluster-wide design.
 *
 * <ul>
 *   <li>The <b>rules</b> are replicated through the Raft log: the prefixes, which quotas evict, and
 *       until when a quota is considered full. The rules alone decide whether a write is rejected,
 *       and they are part of the hash by which replicas compare their states.
 *   <li>The <b>usage counts</b> are stored per slot with each write, so that a slot migration
 *       changes a group's total at the same moment as the slot's owner. A new quota scans its keys
 *       in order, and meanwhile tracks only writes to keys that the scan has passed. A quota
 *       normally has one such {@code UsageCounter}. If it evicts only keys with a TTL, a second one
 *       counts those keys. It also has two while it switches to exact sizes from release 0.5's
 *       formula, which undercounts some Redis streams.
 *   <li>The <b>access times</b> exist only in memory. They are used only to choose the keys that an
 *       eviction command lists.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv.quota;

import org.jspecify.annotations.NullMarked;
