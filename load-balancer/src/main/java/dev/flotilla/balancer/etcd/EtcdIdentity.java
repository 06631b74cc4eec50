package dev.flotilla.balancer.etcd;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The cluster and member identity reported to etcd's clients.
 *
 * @param clusterId the same at all balancers; each group is an etcd cluster of its own
 * @param memberId identifies this balancer, which appears as an etcd member
 * @param clientUrl where clients reach the balancer
 */
record EtcdIdentity(long clusterId, long memberId, String clientUrl) {

  static EtcdIdentity of(String flotillaClusterId, int group, String clientUrl) {
    return of(hash(flotillaClusterId + "/" + group), clientUrl);
  }

  /** Of the balancer at this address; the same whichever balancer is asked. */
  static EtcdIdentity of(long clusterId, String clientUrl) {
    return new EtcdIdentity(clusterId, hash(clusterId + "/" + clientUrl), clientUrl);
  }

  /** Never 0, which means "no id". */
  private static long hash(String text) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return ByteBuffer.wrap(digest).getLong() | 1;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
