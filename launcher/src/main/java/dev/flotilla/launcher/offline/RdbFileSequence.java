package dev.flotilla.launcher.offline;

import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceItem;
import dev.flotilla.transfer.file.InputFile;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Concatenates several RDB files into one source of keys. */
final class RdbFileSequence implements KeySource, Closeable {
  private final List<Path> files;
  private final Function<InputFile, KeySource> sourceFactory;
  private final long[] startOffsets;
  private int index;
  private InputFile input;
  private KeySource source;

  RdbFileSequence(List<Path> files, Function<InputFile, KeySource> sourceFactory)
      throws IOException {
    this.files = files;
    this.sourceFactory = sourceFactory;
    startOffsets = new long[files.size() + 1];
    for (int i = 0; i < files.size(); i++) {
      startOffsets[i + 1] = startOffsets[i] + Files.size(files.get(i));
    }
    input = open(files.getFirst());
    source = sourceFactory.apply(input);
  }

  static InputFile open(Path file) throws IOException {
    // The empty stream takes the place of standard input, which is not used.
    return InputFile.open(file, InputStream::nullInputStream, /* readTwice= */ false);
  }

  Path currentFile() {
    return files.get(index);
  }

  @Override
  public @Nullable SourceItem next() {
    SourceItem item = source.next();
    while (item == null && index + 1 < files.size()) {
      try {
        input.close();
        input = open(files.get(++index));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      source = sourceFactory.apply(input);
      item = source.next();
    }
    return item;
  }

  @Override
  public double fractionRead() {
    return (startOffsets[index]
            + input.fractionRead() * (startOffsets[index + 1] - startOffsets[index]))
        / startOffsets[files.size()];
  }

  @Override
  public void close() throws IOException {
    input.close();
  }
}
