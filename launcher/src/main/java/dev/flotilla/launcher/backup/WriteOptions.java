package dev.flotilla.launcher.backup;

import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import picocli.CommandLine.Option;

/** The options shared by the commands that write backups to a target. */
final class WriteOptions {
  @Option(
      names = "--no-encryption",
      description =
          "Allows S3 without --key, although a backup contains all data and the password hashes.")
  private boolean noEncryption;

  @Option(
      names = "--no-read-back",
      description =
          "Reuses the objects of earlier backups without reading and checking them. Saves downloads.")
  private boolean noReadBack;

  /** Returns whether earlier backups' objects are downloaded and verified before their reuse. */
  boolean readBack() {
    return !noReadBack;
  }

  OpenArchive open(TargetOptions options, String target) {
    if (noEncryption && options.keyFile().isPresent()) {
      throw CommandFailure.usage(
          "--no-encryption contradicts the key " + options.keyFile().get() + ".",
          "Leave out one of them.");
    }
    if (TargetOptions.isS3(target) && !noEncryption && options.keyFile().isEmpty()) {
      throw CommandFailure.usage(
          "A backup has all data and the hashes of passwords, so S3 needs --key or --no-encryption.",
          "Make a key with: flotilla backup key create FILE");
    }
    if (!noEncryption && options.keyFile().isEmpty()) {
      options.refuseFailedKeyVariable();
    }
    return options.openForWriting(target);
  }
}
