package dev.flotilla.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Golden-file tests of Raft scenarios in {@code src/test/resources/transcripts}. A line that begins
 * with {@code >} is a step, and the lines below it are its effects.
 *
 * <p>After an intended change of behavior, regenerate the files and review the diff:
 *
 * <pre>mvn test -pl raft-node -am -Dtest=TranscriptTest -Dsurefire.failIfNoSpecifiedTests=false
 * -Dtranscripts.write=true</pre>
 */
final class TranscriptTest {
  private static final Path FOLDER = Path.of("src/test/resources/transcripts");

  static List<String> transcripts() throws IOException {
    try (Stream<Path> files = Files.list(FOLDER)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("transcripts")
  void replayingATranscriptProducesItsRecordedOutput(String name) throws IOException {
    Path file = FOLDER.resolve(name);
    List<String> expected = Files.readAllLines(file);
    List<String> actual = new ArrayList<>();
    Transcript transcript = new Transcript();
    for (String line : expected) {
      if (line.isEmpty() || line.startsWith("#")) {
        actual.add(line);
      } else if (line.startsWith("> ")) {
        actual.add(line);
        actual.addAll(transcript.run(line.substring(2)));
      }
    }
    if (Boolean.getBoolean("transcripts.write")) {
      Files.write(file, actual);
    } else {
      assertThat(actual).isEqualTo(expected);
    }
  }
}
