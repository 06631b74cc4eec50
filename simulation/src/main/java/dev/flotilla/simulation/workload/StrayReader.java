package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.simulation.check.MetaChecker;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulated client that sends stale reads and listings to a random replica of the source or
 * target of a move (slot migration), regardless of which group serves the key. {@link
 * KvCommandChecker} checks that a group never exposes slots that it does not serve.
 */
final class StrayReader extends SequentialClient {
  private final MetaChecker meta;

  StrayReader(World world, WorkloadPlan plan, MetaChecker meta, SplittableRandom random) {
    super(world, plan, random);
    this.meta = meta;
  }

  @Override
  void begin() {
    ClusterState state = meta.state();
    if (state != null) {
      for (Move move : state.moves().values()) {
        read(random.nextBoolean() ? move.getSource() : move.getTarget());
      }
    }
    think();
  }

  private void read(int group) {
    List<Integer> hosts = List.copyOf(world.hostsOf(group));
    if (hosts.isEmpty()) {
      return;
    }
    Query.Builder query = Query.newBuilder();
    if (random.nextBoolean()) {
      query
          .getGetBuilder()
          .setKey(ByteString.copyFromUtf8(Operations.key(random.nextInt(plan.keys()))));
    } else {
      query.getListBuilder().setLimit(1_000).setMaxBytes(1 << 20).setFollowsMoves(true);
    }
    Request.Builder request =
        Request.newBuilder()
            .setGroup(group)
            .setQuery(query.build().toByteString())
            .setConsistency(ReadConsistency.READ_CONSISTENCY_STALE)
            .setTimeoutMillis(500);
    world
        .balancers()
        .getFirst()
        .send(
            hosts.get(random.nextInt(hosts.size())),
            request,
            reply ->
                marks.hitIf(
                    Protobufs.parse(QueryResult.parser(), reply.getResult()).getStatus()
                        == Status.STATUS_WRONG_SHARD,
                    Mark.UNSERVED_SLOT_READ));
  }
}
