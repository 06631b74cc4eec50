/**
 * Feature levels for rolling upgrades: cluster-wide versions that enable new commands and formats,
 * like etcd's cluster version.
 */
@NullMarked
package dev.flotilla.common.level;

import org.jspecify.annotations.NullMarked;
