package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;

/**
 * Grants a lease, attaches a key and renews the lease. Every second lease is then revoked, and the
 * others expire. A key must exist for its TTL, and no key may be left in the end.
 */
final class EtcdLeases implements SoakWorkload<EtcdConnection> {
  private static final String PREFIX = "leased/";
  private static final Duration TTL = Duration.ofSeconds(3);

  private long leases;

  @Override
  public void step(EtcdConnection etcd) throws StatusException, InterruptedException {
    LeaseGrpc.LeaseBlockingV2Stub stub =
        LeaseGrpc.newBlockingV2Stub(etcd.channel()).withDeadlineAfter(EtcdConnection.TIMEOUT);
    // The keys are unique, because an overwrite would hide a key that has outlived its lease.
    String key = PREFIX + leases++;
    long beginNanos = System.nanoTime();
    long lease =
        stub.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL.toSeconds()).build()).getID();
    etcd.put(key, "held", lease);

    var renewals = stub.leaseKeepAlive();
    renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    renewals.read();
    renewals.cancel("renewed", null);

    Optional<String> found = etcd.get(key);
    if (System.nanoTime() - beginNanos < TTL.toNanos()) {
      assertThat(found).as("%s within its TTL", key).contains("held");
    }
    if (leases % 2 == 0) {
      stub.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
      assertThat(etcd.get(key)).as("%s after its lease was revoked", key).isEmpty();
    }
  }

  @Override
  public void verify(EtcdConnection etcd) {
    Awaitility.await("leases expire")
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(etcd.kv().range(SoakLoad.prefix(PREFIX).build()).getKvsList()).isEmpty());
  }
}
