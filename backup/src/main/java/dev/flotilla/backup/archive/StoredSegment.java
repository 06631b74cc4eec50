package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.SegmentName;

/** A log segment as a listing shows it, with its size in the target. */
public record StoredSegment(SegmentName name, long size) {}
