package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulated client that sends stale reads and listings to a random replica of the source or
 * target of a move (slot migration), regardless of which group serves the key. {@link
 * KvCommandChecker} checks that a group never exposes slots that it does not serve.
 */
final class MisroutedReader extends SequentialClient {
  /** Supplies the current cluster state, which it rebuilds from the metadata group's log. */
  private final MetadataChecker metaChecker;

  MisroutedReader(
      World world, WorkloadPlan plan, MetadataChecker metaChecker, SplittableRandom random) {
    super(world, plan, random);
    this.metaChecker = metaChecker;
  }

  @Override
  void begin() {
    ClusterState state = metaChecker.state();
    if (state != null) {
      for (Move move : state.slotMoves().values()) {
        read(random.nextBoolean() ? move.getSource() : move.getTarget());
      }
    }
    scheduleNext();
  }

  /** Sends one query. The coverage mark records that the simulation has exercised a rejection. */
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
      // A group that has taken part in a move rejects a listing unless followsMoves declares that
      // the client can handle moves.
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
                    CoverageMark.UNSERVED_SLOT_READ));
  }
}
