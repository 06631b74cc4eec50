package dev.flotilla.system.soak;

import static dev.flotilla.system.soak.PacedClients.Pace.RECEIVER;
import static java.util.Objects.requireNonNull;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.StoredValue;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.e2e.FormClient;
import dev.flotilla.system.soak.PacedClients.Pace;
import java.io.IOException;
import java.util.concurrent.Callable;

/** The clients of each protocol. Most keep their connection, and visitors come and go. */
final class MixedClients {
  private static final int KEYS = 100;
  private static final Pace STEADY = Pace.perSecond(3);
  private static final Pace VISITOR = Pace.perSecond(1).reconnectingAfter(1);
  private static final Pace VISITING_RECEIVER = RECEIVER.reconnectingAfter(5);

  private MixedClients() {}

  static void start(PacedClients clients, ProcessFile.BalancerEntry balancer, FlushedDatabase db)
      throws IOException {
    startHttp(clients, balancer.http());
    startJava(clients, balancer.http());
    startRedis(clients, requireNonNull(balancer.redis()), db);
    startEtcd(clients, requireNonNull(balancer.etcd()));
  }

  private static void startHttp(PacedClients clients, String address) {
    Callable<FormClient> form = () -> new FormClient(address);
    clients.start("form", "writer", STEADY, form, HttpWorkloads.form("form/", KEYS));
    clients.start("form", "visitor", VISITOR, form, HttpWorkloads.form("form/visit/", KEYS));

    var writer = HttpWorkloads.rest(address, "rest/", KEYS);
    var visitor = HttpWorkloads.rest(address, "rest/visit/", KEYS);
    clients.start("REST", "writer", STEADY, HttpWorkloads::connect, writer);
    clients.start("REST", "visitor", VISITOR, HttpWorkloads::connect, visitor);
  }

  /** These clients use the balancer, because those of {@link SoakLoad} connect to the nodes. */
  private static void startJava(PacedClients clients, String address) {
    FlotillaClientBuilder builder =
        SuiteSecurity.client(SuiteSecurity.url(address)).throughBalancers();
    clients.start("Java", "writer", STEADY, builder::connect, javaWrites("java/"));
    clients.start("Java", "visitor", VISITOR, builder::connect, javaWrites("java/visit/"));

    Callable<CountedJobs> worker = () -> new CountedJobs(builder.connect());
    clients.start("Java", "job producer", STEADY, builder::connect, CountedJobs.producer());
    clients.start("Java", "job worker", RECEIVER, worker, CountedJobs.consumer());
  }

  private static SoakWorkload<FlotillaClient> javaWrites(String prefix) {
    return new AcknowledgedWrites<>(
        prefix, KEYS, FlotillaClient::put, (client, key) -> client.get(key).map(StoredValue::text));
  }

  private static void startRedis(PacedClients clients, String address, FlushedDatabase db)
      throws IOException {
    Callable<CheckedRedis> redis = () -> CheckedRedis.open(address);
    clients.start("Redis", "strings", STEADY, redis, RedisWorkloads.strings("string:", KEYS));
    clients.start("Redis", "visitor", VISITOR, redis, RedisWorkloads.strings("visit:", KEYS));
    clients.start("Redis", "expiry", STEADY, redis, RedisWorkloads.expiringStrings());
    clients.start("Redis", "hashes", STEADY, redis, RedisWorkloads.hashes(KEYS));
    clients.start("Redis", "MULTI", STEADY, redis, RedisWorkloads.transactions(KEYS));
    clients.start("Redis", "flushed database", Pace.perSecond(10), db::connect, db);

    MovingTokens.create(address);
    clients.start("Redis", "renaming script", Pace.perSecond(10), redis, MovingTokens.mover());
    clients.start(
        "Redis", "listing script", Pace.perSecond(1), redis, MovingTokens.listingScript());

    RedisQueue queue = new RedisQueue();
    clients.start("Redis", "producer", STEADY, redis, queue.producer());
    clients.start("Redis", "consumer", RECEIVER, redis, queue.consumer());
    clients.start(
        "Redis", "blocked visitor", VISITOR, redis, leaving -> leaving.send("BLPOP empty 0"));

    RedisChannel channel = new RedisChannel();
    Callable<RedisChannel.Subscription> subscribe = () -> channel.subscribe(address);
    SoakWorkload<RedisChannel.Subscription> receive = RedisChannel.Subscription::receive;
    clients.start("Redis", "publisher", STEADY, redis, channel.publisher());
    clients.start("Redis", "subscriber", RECEIVER, subscribe, receive);
    clients.start("Redis", "visiting subscriber", VISITING_RECEIVER, subscribe, receive);
  }

  private static void startEtcd(PacedClients clients, String address) {
    Callable<EtcdConnection> etcd = () -> EtcdConnection.open(address);
    clients.start("etcd", "writer", STEADY, etcd, etcdWrites("etcd/", KEYS));
    clients.start("etcd", "visitor", VISITOR, etcd, etcdWrites("etcd/visit/", KEYS));
    clients.start("etcd", "leases", Pace.perSecond(1), etcd, new EtcdLeases());

    clients.start("etcd", "watched writer", STEADY, etcd, etcdWrites("watched/", /* keys= */ 1));
    clients.start("etcd", "watcher", RECEIVER, etcd, new EtcdWatcher("watched/0"));
    clients.start(
        "etcd", "visiting watcher", VISITING_RECEIVER, etcd, new EtcdWatcher("watched/0"));
  }

  private static SoakWorkload<EtcdConnection> etcdWrites(String prefix, int keys) {
    return new AcknowledgedWrites<>(prefix, keys, EtcdConnection::put, EtcdConnection::get);
  }
}
