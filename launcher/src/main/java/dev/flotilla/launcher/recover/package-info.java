/**
 * Disaster recovery after a permanent loss of quorum: the {@code flotilla recover} command. The
 * recovery logic is in the {@code backup} module.
 */
@NullMarked
package dev.flotilla.launcher.recover;

import org.jspecify.annotations.NullMarked;
