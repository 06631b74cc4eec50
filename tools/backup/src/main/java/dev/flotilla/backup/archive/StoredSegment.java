package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.SegmentName;

/** The name and stored size, in bytes, of an archived log segment. */
public record StoredSegment(SegmentName name, long size) {}
