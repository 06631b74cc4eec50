package dev.flotilla.proto.operation;

import dev.flotilla.range.KeyInterval;

/**
 * A range of keys that an operation accesses, and whether it needs read permission, write
 * permission or both.
 */
public record KeyRangeAccess(KeyInterval keys, boolean reads, boolean writes) {}
