package dev.flotilla.common.operation;

import dev.flotilla.common.range.KeyInterval;

/** A range of keys that an operation accesses, and the permissions that it needs for them. */
public record KeyRangeAccess(KeyInterval keys, boolean reads, boolean writes) {}
