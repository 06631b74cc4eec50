package dev.flotilla.redis.resp;

/**
 * How much a connection may send for one job. The limits grow with the balancer's heap.
 *
 * @param maxBytes the memory of a command, together with an open MULTI and the watched keys
 * @param maxKeys the keys that one command names, or that a connection watches
 */
public record InputLimits(int maxBytes, int maxKeys) {
  public static final InputLimits LEAST = new InputLimits(16 << 20, 1 << 17);

  /** Ends the error of each limit that grows with the heap. */
  public static final String REMEDY =
      "; to raise the limit, give the balancer more memory, or set -Xmx in FLOTILLA_JAVA_OPTS";

  /** The least memory that a running job needs for each key. */
  private static final int KEY_BYTES = 384;

  /** Leaves a third of a large job's memory for what it reads and writes. */
  public static InputLimits forJobsOf(long memoryBytes) {
    return new InputLimits(
        Math.clamp(memoryBytes / 3 * 2, LEAST.maxBytes, 1 << 30),
        Math.clamp(memoryBytes / KEY_BYTES, LEAST.maxKeys, 1 << 24));
  }

  /**
   * @param subject such as "a MULTI may queue"
   */
  public String tooManyBytes(String subject) {
    return "ERR " + subject + " at most " + (maxBytes >> 20) + " MiB, including overhead" + REMEDY;
  }

  public String tooManyKeys(String subject) {
    return "ERR " + subject + " at most " + maxKeys + " keys" + REMEDY;
  }
}
