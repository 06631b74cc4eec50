package dev.flotilla.launcher.archive;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.text.Urls;
import dev.flotilla.launcher.exit.CommandFailure;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Validates the syntax of a target (a backup storage location), and rejects the notations that
 * other tools use for remote storage, such as {@code s3a://bucket} or {@code host:path}. Such a
 * string is also a valid local path, so the backup would silently be written to the local disk.
 */
final class TargetSyntax {
  private static final String S3_FORM = "s3://BUCKET/PREFIX";

  private static final Pattern HTTP_URL =
      Pattern.compile("(?i)(?:s3:(?://)?)?(https?://[^/]+)/*(.*)|s3:(?://)?([^/:]+:[0-9]+)/*(.*)");
  private static final Pattern S3_VARIANT =
      Pattern.compile("(?i)(?:s3[an]?:/*|s3//|arn:aws:s3:::)([^/].*)?");
  private static final Pattern GOOGLE = Pattern.compile("(?i)gc?s:/*(.*)");
  private static final Pattern FILE = Pattern.compile("(?i)file:(?://(?:localhost)?(?=/))?(.*)");
  private static final Pattern OTHER_SERVICE =
      Pattern.compile("(?i)(?!sftp|ssh|nfs|smb)[a-z][a-z0-9+]*://.*|(b2|r2|minio|azure|rclone):.*");

  /**
   * Matches a Windows UNC path, or a colon before the first slash (as in {@code host:path}) unless
   * the colon is part of a time of day.
   */
  private static final Pattern REMOTE_PATH =
      Pattern.compile("(?![^/:]*[0-9]{2}:[0-9]{2}(?![0-9]))[^/:]*:.*|\\\\\\\\.*");

  private TargetSyntax() {}

  /** Throws {@link CommandFailure} unless the target is a local path or starts like an S3 URL. */
  static void check(String target) {
    if (target.isBlank()) {
      throw invalidTarget(target, "");
    }
    if (!target.equals(target.strip()) || target.chars().anyMatch(Character::isISOControl)) {
      throw invalidTarget(OneLine.printable(target), "Remove the space or line break around it.");
    }
    Matcher web = HTTP_URL.matcher(target);
    if (web.matches()) {
      String path = web.group(1) == null ? web.group(4) : web.group(2);
      String server = web.group(1) == null ? "https://" + web.group(3) : web.group(1);
      boolean bucketInHost = server.toLowerCase(Locale.ROOT).matches(".*\\.s3[.-].*");
      throw invalidTarget(
          target,
          path.isEmpty() || bucketInHost
              ? "Write " + S3_FORM + ", and name the server with --s3-endpoint or --s3-region."
              : "Write %s --s3-endpoint %s"
                  .formatted(ShellWords.quote("s3://" + path), ShellWords.quote(server)));
    }
    if (target.matches("s3://[^/].*")) {
      return;
    }
    Matcher s3 = S3_VARIANT.matcher(target);
    if (s3.matches()) {
      throw invalidTarget(
          target, s3.group(1) == null ? "" : "Write " + ShellWords.quote("s3://" + s3.group(1)));
    }
    Matcher google = GOOGLE.matcher(target);
    if (google.matches()) {
      throw invalidTarget(
          target,
          "Write %s --s3-endpoint https://storage.googleapis.com"
              .formatted(ShellWords.quote("s3://" + google.group(1))));
    }
    Matcher file = FILE.matcher(target);
    if (file.matches()) {
      throw invalidTarget(
          target, "Write " + ShellWords.quote(file.group(1).replaceFirst("^//", "")));
    }
    if (OTHER_SERVICE.matcher(target).matches()) {
      throw invalidTarget(
          target, "For a service that speaks S3, name its server with --s3-endpoint.");
    }
    if (REMOTE_PATH.matcher(target).matches()) {
      throw invalidTarget(
          target,
          "Mount the other machine's folder, and name that. A local folder of this name is "
              + ShellWords.quote("./" + target));
    }
    checkExpanded(target);
  }

  /**
   * Rejects a path that starts with an unexpanded {@code ~} or variable. Shell expansion can be
   * missing in quotes, after {@code =}, or in a systemd unit.
   */
  static void checkExpanded(String path) {
    if (path.startsWith("~")) {
      throw CommandFailure.usage(
          "No shell has expanded the ~ in '" + path + "'.",
          "Write the whole path, such as " + ShellWords.inHome(path));
    }
    if (path.startsWith("$")) {
      throw CommandFailure.usage(
          "No shell has expanded the variable in '" + path + "'.", "Write the whole path.");
    }
  }

  static CommandFailure invalidTarget(String target, String advice) {
    return CommandFailure.usage(
        "Expected a folder or %s, found '%s'.".formatted(S3_FORM, Urls.withoutPasswords(target)),
        Urls.withoutPasswords(advice));
  }
}
