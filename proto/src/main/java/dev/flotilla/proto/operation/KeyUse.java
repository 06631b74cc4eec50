package dev.flotilla.proto.operation;

import dev.flotilla.range.KeyInterval;

/** Keys that an operation reads, writes or both, as far as rights go. */
public record KeyUse(KeyInterval keys, boolean reads, boolean writes) {}
