package dev.flotilla.bench.compare;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.RedisDrivers;
import dev.flotilla.bench.compare.SystemUnderTest.ClientType;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.CompetitorServers;
import dev.flotilla.bench.server.FlotillaStarter;
import java.util.List;

/** Defines the systems that {@code bench/run compare} measures. */
final class Systems {

  private static final List<ClientType> FLOTILLA_CLIENT_TYPES =
      List.of(
          new ClientType(FlotillaDrivers.NATIVE_GRPC, "native stream, shared"),
          new ClientType(FlotillaDrivers.NATIVE_GRPC_SEPARATE, "native stream, a client each"),
          new ClientType(FlotillaDrivers.HTTP_FORM, "form HTTP through the balancer"));

  private Systems() {}

  /**
   * Returns all systems, starting with Flotilla. Each has a name, its product ({@link Subject}), a
   * label and a description of the setup, caveats for the report, a starter for its servers, the
   * class that creates its drivers (the load generator's database clients), and the client types to
   * measure.
   *
   * @param memoryMib the {@code memory} setting of Flotilla's processes
   */
  static List<SystemUnderTest> all(int memoryMib) {
    return List.of(
        new SystemUnderTest(
            "flotilla",
            Subject.FLOTILLA,
            "1 group",
            "three nodes in one group, and the balancer; a process each",
            "",
            new FlotillaStarter(1, memoryMib),
            FlotillaDrivers.class.getName(),
            FLOTILLA_CLIENT_TYPES),
        new SystemUnderTest(
            "flotilla-3",
            Subject.FLOTILLA,
            "3 groups",
            "nine nodes in three groups, and the balancer; a process each",
            "",
            new FlotillaStarter(3, memoryMib),
            FlotillaDrivers.class.getName(),
            FLOTILLA_CLIENT_TYPES),
        new SystemUnderTest(
            "etcd",
            Subject.ETCD,
            "",
            "three members, default settings except the size of the store (8 GiB); clients use"
                + " the leader",
            "",
            new CompetitorServers.Etcd(),
            EtcdDrivers.class.getName(),
            List.of(
                new ClientType(EtcdDrivers.GRPC_SHARED_CHANNEL, "gRPC, one connection"),
                new ClientType(EtcdDrivers.GRPC_SEPARATE_CHANNELS, "gRPC, a connection each"),
                new ClientType(EtcdDrivers.JSON, "JSON gateway, a connection each"))),
        new SystemUnderTest(
            "rheakv",
            Subject.RHEAKV,
            "",
            "three servers; log, term and vote synced (`sync`, `syncMeta`), the store not,"
                + " because RheaKV rebuilds it from the log at each start; reads `ReadOnlySafe`;"
                + " statistics off",
            "",
            CompetitorServers.Java.RHEAKV,
            "dev.flotilla.bench.compare.rheakv.RheaKvDrivers",
            List.of(
                new ClientType("batched", "one client that batches"),
                new ClientType("unbatched", "one client, batching off"),
                new ClientType("separate", "a client each, batching off"))),
        new SystemUnderTest(
            "ratis",
            Subject.RATIS,
            "a map in memory",
            "three servers with a map as the state machine; segmented log, synced; reads"
                + " `LINEARIZABLE`; election timeout 1 to 2 s, because the default of 150 to 300"
                + " ms causes elections on two loaded cores",
            "Ratis answers a read without asking the followers once a majority has confirmed the"
                + " leader since the last write\n"
                + "(`ReadIndexHeartbeats` in its sources). The reads above therefore cost no"
                + " round. A deposed leader that does not\n"
                + "know it answers with old values, so these figures stand for a weaker promise"
                + " than the others.",
            // The build directory, main class, versioned Maven artifact and port offset.
            new CompetitorServers.Java(
                "ratis", "dev.flotilla.bench.compare.ratis.RatisServer", "ratis-server", 220),
            "dev.flotilla.bench.compare.ratis.RatisDrivers",
            List.of(
                new ClientType("one-client", "one client"),
                new ClientType("separate", "a client each"))),
        new SystemUnderTest(
            "redis",
            Subject.REDIS,
            "not replicated",
            "one process, `appendonly yes`, `appendfsync always`, no snapshots, no replica: an"
                + " upper bound for replicated systems",
            "",
            new CompetitorServers.Redis(),
            RedisDrivers.class.getName(),
            List.of(new ClientType(RedisDrivers.RESP, "RESP, a connection each"))));
  }
}
