package dev.flotilla.raft.snapshot;

import dev.flotilla.proto.raft.v1.SnapshotManifest;

/**
 * The progress of a snapshot transfer, as the position before which everything has been received.
 * The end is (number of files, 0). Empty files are skipped, because they need no bytes.
 *
 * @param file the index in the file list of the snapshot's manifest
 */
record Position(int file, long offset) implements Comparable<Position> {
  static final Position START = new Position(0, 0);

  static Position end(SnapshotManifest manifest) {
    return new Position(manifest.getFilesCount(), 0);
  }

  boolean isWithin(SnapshotManifest manifest) {
    if (file < 0 || offset < 0 || file > manifest.getFilesCount()) {
      return false;
    }
    return file == manifest.getFilesCount()
        ? offset == 0
        : offset <= manifest.getFiles(file).getSizeBytes();
  }

  /** Returns the same position, moved past complete files to the first missing byte. */
  Position skipComplete(SnapshotManifest manifest) {
    int fileIndex = file;
    long fileOffset = offset;
    while (fileIndex < manifest.getFilesCount()
        && fileOffset >= manifest.getFiles(fileIndex).getSizeBytes()) {
      fileIndex++;
      fileOffset = 0;
    }
    return new Position(fileIndex, fileOffset);
  }

  @Override
  public int compareTo(Position other) {
    return file == other.file
        ? Long.compare(offset, other.offset)
        : Integer.compare(file, other.file);
  }
}
