/**
 * A group's side of quotas. {@code dev.flotilla.control.quota} describes the whole.
 *
 * <ul>
 *   <li>The <b>rules</b> come through the log: the prefixes, which of them evict, and until when
 *       one is full. Only they decide whether a write is refused, and they are part of the state
 *       hash.
 *   <li>The <b>counts</b> are stored with each write, by slot, so that a move changes the sum at
 *       the moment at which it changes the owner. A new quota walks its keys in their order, and
 *       follows only the writes to those that it has passed. A quota has one such {@code Tally} for
 *       each measure that it needs: a second one during a recount, or if it evicts only keys with a
 *       TTL.
 *   <li>The <b>last uses</b> live in memory. They only choose the keys that an eviction names.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv.quota;

import org.jspecify.annotations.NullMarked;
