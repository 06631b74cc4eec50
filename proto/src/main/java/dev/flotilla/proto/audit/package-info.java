/**
 * Audit logging of mass deletions, such as FLUSHDB and deletes by prefix. Balancers, nodes and
 * clients share these records.
 */
@NullMarked
package dev.flotilla.proto.audit;

import org.jspecify.annotations.NullMarked;
