/** What nodes and balancers both know of hash fields that expire. */
@NullMarked
package dev.flotilla.proto.expiry;

import org.jspecify.annotations.NullMarked;
