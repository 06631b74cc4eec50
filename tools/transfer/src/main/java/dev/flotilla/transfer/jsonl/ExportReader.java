package dev.flotilla.transfer.jsonl;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.TextLines;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackReader;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads the values of a JSON Lines export one by one, and checks by its {@link ExportMarkers}
 * whether it is complete. Input without markers cannot be checked.
 */
final class ExportReader {
  /** A line length that fits the largest value with every byte escaped. */
  private static final int MAX_LINE_BYTES = 25 << 20;

  final ExportMarkers markers = new ExportMarkers();
  private final JsonParser parser;

  /** Whether the input begins with the blank line of release 0.3's export without keys. */
  private final boolean isLegacyEmptyExport;

  private boolean isEmpty = true;
  private int line = 1;

  /** Thrown when the input cannot be read any further. The message has no final period. */
  static final class UnreadableException extends Exception {
    private static final long serialVersionUID = 1;

    UnreadableException(String message, @Nullable Exception cause) {
      super(OneLine.printable(message), cause);
    }
  }

  ExportReader(InputStream in) throws UnreadableException {
    try {
      String noKeys = ExportMarkers.LEGACY_EMPTY_EXPORT + "\n";
      char[] start = new char[noKeys.length()];
      PushbackReader text =
          new PushbackReader(new TextLines(in, MAX_LINE_BYTES).reader(), start.length);
      int count = Math.max(0, text.read(start));
      isLegacyEmptyExport = new String(start, 0, count).equals(noKeys);
      text.unread(start, 0, count);
      parser =
          JsonMapper.shared()
              .reader()
              .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
              .with(JsonReadFeature.ALLOW_YAML_COMMENTS) // from # to the end of the line
              .createParser(text);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Returns the number of the line on which the most recently read value begins. */
  int line() {
    return line;
  }

  /** Returns the next value, or empty at the end of the input. */
  Optional<JsonNode> next() throws UnreadableException {
    boolean isInValue = false;
    try {
      JsonToken first = parser.nextToken();
      if (first == null) {
        return Optional.empty();
      }
      isEmpty = false;
      isInValue = true;
      line = parser.currentTokenLocation().getLineNr();
      if (first == JsonToken.START_ARRAY) {
        throw new UnreadableException(
            "Line %d begins a JSON array; expected one object per line, as jq -c '.[]' prints them"
                .formatted(line),
            null);
      }
      JsonNode value = parser.readValueAsTree();
      markers.count(value);
      return Optional.of(value);
    } catch (JacksonException e) {
      if (e.getCause() instanceof IOException io) {
        throw unreadable(io);
      }
      TokenStreamLocation location =
          e.getLocation() == null ? parser.currentLocation() : e.getLocation();
      throw new UnreadableException(
          "Line %d is not JSON, or was cut off: %s (line %d, column %d)"
              .formatted(
                  isInValue ? line : location.getLineNr(),
                  OneLine.jsonProblem(e.getOriginalMessage()),
                  location.getLineNr(),
                  location.getColumnNr()),
          e);
    }
  }

  private static UnreadableException unreadable(IOException e) {
    return new UnreadableException("The input cannot be read: " + e.getMessage(), e);
  }

  /** Returns why the input so far is not a complete export, or empty if that is not known. */
  Optional<String> incompleteReason() {
    return isEmpty && !isLegacyEmptyExport
        ? Optional.of("it is empty, as the output of a failed export is")
        : markers.problem();
  }

  /** Returns whether the input so far came from {@code flotilla export}. */
  boolean sawMarkers() {
    return markers.sawMarkers();
  }
}
