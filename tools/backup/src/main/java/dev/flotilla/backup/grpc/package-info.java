/**
 * The gRPC and system clock adapter for recovery from quorum loss. The recovery logic in {@code
 * backup.recover} has no network or clock access of any other kind.
 */
@NullMarked
package dev.flotilla.backup.grpc;

import org.jspecify.annotations.NullMarked;
