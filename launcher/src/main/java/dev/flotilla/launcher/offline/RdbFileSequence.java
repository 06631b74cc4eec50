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
  private final Function<InputFile, KeySource> reader;
  private final long[] starts;
  private int index;
  private InputFile input;
  private KeySource source;

  RdbFileSequence(List<Path> files, Function<InputFile, KeySource> reader) throws IOException {
    this.files = files;
    this.reader = reader;
    starts = new long[files.size() + 1];
    for (int i = 0; i < files.size(); i++) {
      starts[i + 1] = starts[i] + Files.size(files.get(i));
    }
    input = open(files.getFirst());
    source = reader.apply(input);
  }

  static InputFile open(Path file) throws IOException {
    return InputFile.open(file, InputStream::nullInputStream, false);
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
      source = reader.apply(input);
      item = source.next();
    }
    return item;
  }

  @Override
  public double fractionRead() {
    return (starts[index] + input.fractionRead() * (starts[index + 1] - starts[index]))
        / starts[files.size()];
  }

  @Override
  public void close() throws IOException {
    input.close();
  }
}
