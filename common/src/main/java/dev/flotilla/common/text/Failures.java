package dev.flotilla.common.text;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes exceptions to people. Only a bug keeps the name of its class, for the report. */
public final class Failures {
  private static final int MAX_CAUSES = 20;

  private static final Pattern CLASS_NAME =
      Pattern.compile(
          "\\b(?:[a-z]\\w*+\\.){2,9}(?:\\w++\\$)?([A-Z]\\w*(?:Exception|Error))\\b(: )?");

  private static final Pattern BUG =
      Pattern.compile(
          "(NullPointer|ClassCast|IllegalState|\\w*IndexOutOfBounds|ConcurrentModification"
              + "|NoSuchElement|Arithmetic|UnsupportedOperation)Exception"
              + "|(Assertion|StackOverflow|NoClassDefFound|NoSuchMethod)Error");

  /** The exceptions whose message is empty or only a name, so that the class is the reason. */
  private static final Map<String, String> REASONS =
      Map.ofEntries(
          Map.entry("AccessDeniedException", "permission denied"),
          Map.entry("NoSuchFileException", "there is no such file"),
          Map.entry("FileAlreadyExistsException", "a file is in the way"),
          Map.entry("NotDirectoryException", "not a directory"),
          Map.entry("DirectoryNotEmptyException", "the directory is not empty"),
          Map.entry("UnknownHostException", "unknown host"),
          Map.entry("UnresolvedAddressException", "unknown host"),
          Map.entry("MalformedInputException", "not UTF-8 text"),
          Map.entry("EOFException", "the input ends too early"),
          Map.entry("ClosedChannelException", "the connection was closed"),
          Map.entry("TimeoutException", "timed out"),
          Map.entry("OutOfMemoryError", "out of memory"));

  private Failures() {}

  /** Returns the reason of a failure. A denied access also names the file's owner. */
  public static String describe(Throwable failure) {
    return withoutClassNames(failure.toString())
        + deniedFile(failure).flatMap(Failures::describeOwner).map(" (%s)"::formatted).orElse("");
  }

  /** Replaces the class names that wrapped exceptions leave in a message. */
  public static String withoutClassNames(String message) {
    return CLASS_NAME.matcher(message).replaceAll(name -> Matcher.quoteReplacement(words(name)));
  }

  private static String words(MatchResult match) {
    String name = match.group(1);
    boolean hasMessage = match.group(2) != null;
    String reason = BUG.matcher(name).matches() ? name : REASONS.get(name);
    if (reason != null) {
      return hasMessage ? reason + ": " : reason;
    }
    return hasMessage ? "" : name;
  }

  /** Returns the name of this process's user, or its UID if it has none, as in many containers. */
  public static String processUser() {
    String name = System.getProperty("user.name");
    try {
      return name.equals("?") ? Files.getOwner(Path.of("/proc/self")).getName() : name;
    } catch (IOException e) {
      return name;
    }
  }

  /** Returns the failure and its causes, outermost first. */
  public static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  /** Returns the file whose permissions caused the failure, if any. */
  public static Optional<Path> deniedFile(Throwable failure) {
    try {
      return causes(failure)
          .flatMap(cause ->
              cause instanceof AccessDeniedException denied
                  ? Stream.ofNullable(denied.getFile())
                  : Stream.empty())
          .findFirst()
          .map(Path::of);
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns a text such as {@code /data belongs to root, and this process runs as ann}. If the file
   * is missing or hidden, the text is about the nearest directory above it.
   */
  public static Optional<String> describeOwner(Path file) {
    for (Path path = file.toAbsolutePath(); path.getParent() != null; path = path.getParent()) {
      try {
        return Optional.of(
            "%s belongs to %s, and this process runs as %s"
                .formatted(path, Files.getOwner(path).getName(), processUser()));
      } catch (IOException | UnsupportedOperationException e) {
        // Try the directory above.
      }
    }
    return Optional.empty();
  }
}
