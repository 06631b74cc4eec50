package dev.flotilla.bench.compare.ratis;

import dev.flotilla.bench.client.SystemDrivers;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** One server: {@code RatisServer DIRECTORY NUMBER HOST:PORT...}, its number counting from 0. */
public final class RatisServer {

  private RatisServer() {}

  /** Runs until the process is ended. */
  public static void main(String[] arguments) throws IOException {
    int number = Integer.parseInt(arguments[1]);
    List<InetSocketAddress> servers =
        Stream.of(arguments).skip(2).map(SystemDrivers::address).toList();
    RaftServer.newBuilder()
        .setServerId(RatisGroup.peer(number))
        .setGroup(RatisGroup.of(servers))
        .setStateMachine(new MapStateMachine())
        .setProperties(properties(new File(arguments[0]), servers.get(number)))
        .build()
        .start();
  }

  private static RaftProperties properties(File directory, InetSocketAddress self) {
    RaftProperties properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory));
    GrpcConfigKeys.Server.setPort(properties, self.getPort());
    // By default the log is synced before an entry is acknowledged; unsafe-flush and async-flush
    // stay off. Reads use ReadIndex; by default the leader would read its local state.
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    // The default of 150 to 300 ms causes elections when loaded servers share cores. etcd and
    // RheaKV also use one second.
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.valueOf(2, TimeUnit.SECONDS));
    // Segments larger than the default 32 MB roll over less often. Their cache must fit the heap.
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("64MB"));
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("128MB"));
    return properties;
  }
}
