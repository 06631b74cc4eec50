package dev.flotilla.simulation.backup;

import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.workload.WriteChain.Write;
import dev.flotilla.simulation.world.Protobufs;
import java.util.Optional;

/**
 * Looks up the writes of a {@code WriteChain}, the simulated client that makes numbered sequential
 * writes, in a restored or recovered state machine.
 */
final class ChainReader {
  private ChainReader() {}

  /**
   * Returns whether the state machine contains the write, or empty if its group does not serve the
   * key's slot. The write went either to etcd's keys, which one MVCC group stores, or to the keys
   * that are spread over the other groups by slot.
   */
  static Optional<Boolean> contains(StateMachine machine, Write write) {
    if (write.isInEtcdKeyspace()) {
      var range = RangeRequest.newBuilder().setKey(write.key());
      byte[] query =
          dev.flotilla.proto.mvcc.v1.Query.newBuilder().setRange(range).build().toByteArray();
      return Optional.of(
          Protobufs.parse(dev.flotilla.proto.mvcc.v1.QueryResult.parser(), machine.query(query, 0))
              .getRange()
              .getResponse()
              .getKvsList()
              .stream()
              .anyMatch(found -> found.getValue().equals(write.value())));
    }
    Get.Builder get = Get.newBuilder().setKey(write.key()).setMaxValueBytes(100);
    QueryResult found =
        Protobufs.parse(
            QueryResult.parser(),
            machine.query(Query.newBuilder().setGet(get).build().toByteArray(), 0));
    return found.getStatus() == Status.STATUS_OK || found.getStatus() == Status.STATUS_NOT_FOUND
        ? Optional.of(found.getValue().equals(write.value()))
        : Optional.empty();
  }
}
