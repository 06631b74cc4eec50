package dev.flotilla.transfer;

/** The limit on one string or element of a copy, which holds such a value in memory as a whole. */
public final class HeapLimit {
  public static final long VALUE_BYTES = Runtime.getRuntime().maxMemory() / 2;

  public static final String MESSAGE =
      "it has a value of more than %d MiB, which is half of this command's heap; raise -Xmx in FLOTILLA_JAVA_OPTS"
          .formatted(VALUE_BYTES >> 20);

  private HeapLimit() {}
}
