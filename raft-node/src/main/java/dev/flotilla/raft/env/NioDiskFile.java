package dev.flotilla.raft.env;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** A {@link DiskFile} backed by a {@link FileChannel}. */
final class NioDiskFile implements DiskFile {
  private final FileChannel channel;

  NioDiskFile(FileChannel channel) {
    this.channel = channel;
  }

  @Override
  public int read(long position, ByteBuffer into) throws IOException {
    int total = 0;
    while (into.hasRemaining()) {
      int read = readOnce(position + total, into);
      if (read < 0) {
        break;
      }
      total += read;
    }
    return total;
  }

  @Override
  public void write(long position, ByteBuffer from) throws IOException {
    long at = position;
    while (from.hasRemaining()) {
      at += writeOnce(at, from);
    }
  }

  /** Calls fdatasync, which writes the file system's journal only if the size has changed. */
  @Override
  public void sync() throws IOException {
    NioDisk.force(channel, /* metadata= */ false);
  }

  private int readOnce(long position, ByteBuffer into) throws IOException {
    return TransientErrors.RETRY.call(() -> channel.read(into, position));
  }

  private int writeOnce(long position, ByteBuffer from) throws IOException {
    return TransientErrors.RETRY.call(() -> channel.write(from, position));
  }

  @Override
  public long size() throws IOException {
    return channel.size();
  }

  @Override
  public void truncate(long size) throws IOException {
    var _ = TransientErrors.RETRY.call(() -> channel.truncate(size));
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
