package dev.flotilla.client.routing;

import dev.flotilla.proto.kv.v1.Command;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * The options of one call to a router, which sends a request to its group's leader and retries it.
 *
 * @param timeoutNanos the timeout, or 0 for the router's default, which is also the maximum
 * @param identity the caller's identity for deduplication, or null if only the router's internal
 *     retries need to be exactly-once
 * @param retryPolicy the caller's retry policy, which applies in addition to the timeout
 */
public record CallOptions(
    long timeoutNanos, @Nullable CallerIdentity identity, RetryPolicy retryPolicy) {
  public static final CallOptions DEFAULT = new CallOptions(0, null);

  /** Total timeout of a multi-request call that specifies none. */
  private static final long MAX_CALL_NANOS = 10_000_000_000L;

  public CallOptions(long timeoutNanos, @Nullable CallerIdentity identity) {
    this(timeoutNanos, identity, RetryPolicy.UNTIL_DEADLINE);
  }

  /**
   * Returns the options for another request of the same call, {@code elapsedNanos} after it began.
   * Their timeout is the time left until the call's deadline, and at least 1 ns.
   */
  public CallOptions remainingAfter(long elapsedNanos) {
    long callNanos = timeoutNanos == 0 ? MAX_CALL_NANOS : timeoutNanos;
    return new CallOptions(Math.max(1, callNanos - elapsedNanos), identity, retryPolicy);
  }

  /** Returns the options for one of several requests that use consecutive sequence numbers. */
  public CallOptions withSeqOffset(int offset) {
    return identity == null
        ? this
        : new CallOptions(timeoutNanos, identity.withSeq(identity.seq() + offset), retryPolicy);
  }

  /**
   * A client id and sequence number, which make the caller's retries exactly-once, through any
   * balancer.
   *
   * @param seq 1 or more; a new number for each command, the same for its retries
   * @param ackedBelow the number below which the caller has all responses and will not retry; 0 if
   *     unknown. The router does not guess it: a guess that is too high makes the retry of an old
   *     command fail with {@code SESSION_EXPIRED}.
   */
  public record CallerIdentity(long clientHigh, long clientLow, long seq, long ackedBelow) {

    public CallerIdentity {
      if (seq < 1 || ackedBelow < 0 || ackedBelow > seq) {
        throw new IllegalArgumentException(
            "seq must be 1 or more and ackedBelow 0..seq: " + seq + ", " + ackedBelow);
      }
    }

    /**
     * Returns the identity of a named client: the first 128 bits of the SHA-256 of the name's UTF-8
     * bytes. All balancers must compute the same id, so this is a fixed format.
     */
    public static CallerIdentity of(String clientName, long seq, long ackedBelow) {
      ByteBuffer digest = ByteBuffer.wrap(sha256(clientName.getBytes(StandardCharsets.UTF_8)));
      return new CallerIdentity(digest.getLong(), digest.getLong(), seq, ackedBelow);
    }

    public CallerIdentity withSeq(long otherSeq) {
      return new CallerIdentity(clientHigh, clientLow, otherSeq, Math.min(ackedBelow, otherSeq));
    }

    /** Writes this identity into a command. */
    public Command.Builder writeTo(Command.Builder command) {
      return command
          .setClientIdHigh(clientHigh)
          .setClientIdLow(clientLow)
          .setSeq(seq)
          .setAckedBelow(ackedBelow);
    }

    private static byte[] sha256(byte[] bytes) {
      try {
        return MessageDigest.getInstance("SHA-256").digest(bytes);
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform has SHA-256", e);
      }
    }
  }
}
