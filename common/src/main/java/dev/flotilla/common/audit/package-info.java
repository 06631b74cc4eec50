/** The audit records of mass deletions, which balancers, nodes and clients share. */
@NullMarked
package dev.flotilla.common.audit;

import org.jspecify.annotations.NullMarked;
