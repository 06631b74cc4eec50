package dev.flotilla.balancer.etcd;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The cluster and member identity reported to etcd's clients.
 *
 * @param clusterId identifies the Raft group, which appears as a separate etcd cluster; all
 *     balancers report the same id
 * @param memberId identifies this balancer, which appears as an etcd member
 * @param clientUrl the URL at which clients reach the balancer
 */
record EtcdIdentity(long clusterId, long memberId, String clientUrl) {

  static EtcdIdentity of(String flotillaClusterId, int group, String clientUrl) {
    return of(hash(flotillaClusterId + "/" + group), clientUrl);
  }

  /** Returns the identity of the balancer at this URL. Every balancer computes the same result. */
  static EtcdIdentity of(long clusterId, String clientUrl) {
    return new EtcdIdentity(clusterId, hash(clusterId + "/" + clientUrl), clientUrl);
  }

  /** Hashes the text to an id. The result is never 0, which means "no id" in etcd. */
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
