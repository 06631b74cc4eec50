package dev.flotilla.redis.resp;

/**
 * The limits on what a connection may send for one job (a command, a MULTI or a script). The limits
 * grow with the balancer's heap.
 *
 * @param maxBytes the maximum memory of a command, together with an open MULTI and the watched keys
 * @param maxKeys the maximum number of keys that one command may name, or that a connection may
 *     watch
 * @param maxValueBytes the configured limit on a string, an element or a message
 */
public record InputLimits(int maxBytes, int maxKeys, int maxValueBytes) {
  public static final InputLimits MINIMUM = new InputLimits(16 << 20, 1 << 17, 4 << 20);

  /** The suffix of the error message for every limit that grows with the heap. */
  public static final String RAISE_LIMIT_HINT =
      "; to raise the limit, give the balancer more memory, or set -Xmx in FLOTILLA_JAVA_OPTS";

  /** The minimum memory that a running job needs per key. */
  private static final int KEY_BYTES = 384;

  /** Returns the limits for jobs with this memory, of which a third is left for their data. */
  public static InputLimits forJobMemory(long memoryBytes) {
    return new InputLimits(
        Math.clamp(memoryBytes / 3 * 2, MINIMUM.maxBytes, 1 << 30),
        Math.clamp(memoryBytes / KEY_BYTES, MINIMUM.maxKeys, 1 << 24),
        MINIMUM.maxValueBytes);
  }

  public InputLimits withMaxValueBytes(int bytes) {
    return new InputLimits(maxBytes, maxKeys, bytes);
  }

  /** Returns the error for exceeding {@link #maxBytes}, for a subject like "a MULTI may queue". */
  public String tooManyBytes(String subject) {
    return "ERR "
        + subject
        + " at most "
        + (maxBytes >> 20)
        + " MiB, including overhead"
        + RAISE_LIMIT_HINT;
  }

  public String tooManyKeys(String subject) {
    return "ERR " + subject + " at most " + maxKeys + " keys" + RAISE_LIMIT_HINT;
  }
}
