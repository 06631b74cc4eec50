package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;

/** A client of a running cluster's group {@code etcd}. */
final class EtcdGroup implements AutoCloseable {
  private final int group;
  private final Network network = SuiteSecurity.network();
  private final ThreadTimer timer = new ThreadTimer("test-timer");
  private final GrpcConnections connections;
  private final MvccService service;

  EtcdGroup(ClusterConfig config) {
    Layout layout = FileLayout.of(config);
    group = config.groupNamed("etcd").id();
    connections = new GrpcConnections(Map.of(), NodeClient.Options.of(layout.clusterId()), network);
    service =
        new Router(
            layout.slots(),
            layout.groups(),
            connections,
            new RouterEnvironment(System::nanoTime, timer, new SecureRandom()),
            RouterOptions.defaults().withDefaultTimeout(Duration.ofSeconds(30)),
            RouterEvents.NONE);
  }

  /** Returns the revision of the write. */
  long put(String key, ByteString value) {
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
    Command command =
        Command.newBuilder()
            .setTxn(TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)))
            .build();
    MvccAnswer answer =
        service.execute(new MvccRequest.Execute(group, command), CallOptions.DEFAULT).join();
    assertThat(answer).isInstanceOf(MvccAnswer.Executed.class);
    CommandResult result = ((MvccAnswer.Executed) answer).result();
    assertThat(result.getStatus()).as(result.getMessage()).isEqualTo(Status.STATUS_OK);
    return result.getRevision();
  }

  /** Returns the value at a revision, or the latest value if the revision is 0. */
  ByteString get(String key, long revision) {
    Query query =
        Query.newBuilder()
            .setRange(
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setRevision(revision))
            .build();
    MvccAnswer answer =
        service
            .execute(
                new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, true),
                CallOptions.DEFAULT)
            .join();
    assertThat(answer).isInstanceOf(MvccAnswer.Read.class);
    return ((MvccAnswer.Read) answer).result().getRange().getResponse().getKvs(0).getValue();
  }

  @Override
  public void close() {
    connections.close();
    timer.close();
    network.close();
  }
}
