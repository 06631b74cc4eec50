package dev.flotilla.backup.recover;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.seed.SeedNode;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.recovery.v1.Inspection;
import dev.flotilla.proto.recovery.v1.ReadCopyRequest;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.source.v1.BackupRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.SortedMap;

/**
 * The remote calls and the clock of a recovery from quorum loss. Every call blocks, with a timeout.
 * Nodes are identified by their gRPC addresses; see {@code recovery.proto}.
 */
public interface RecoveryPorts {

  /** Returns the addresses at which discovery starts, by node id. They override the metadata's. */
  SortedMap<Integer, String> addresses();

  /** Queries the nodes concurrently, and returns the responses of those in this cluster. */
  SortedMap<Integer, NodeStatus> statuses(SortedMap<Integer, String> addresses);

  /** Returns a node's cached cluster state, and the replica copies kept from earlier recoveries. */
  Inspection inspect(String address) throws IOException;

  /** Returns the slots that a group owns, and the progress of its last slot migrations. */
  SlotReport readSlots(String address, int group) throws IOException;

  /**
   * Makes a temporary copy of a replica on its node: a checkpoint and, unless {@code stateOnly},
   * the log after it.
   */
  ReplicaCopy copyReplica(String address, int group, boolean stateOnly) throws IOException;

  ByteString readCopy(String address, ReadCopyRequest request) throws IOException;

  void dropCopy(String address, String directory) throws IOException;

  /**
   * Stops and deletes a replica, and returns the permanent copy that the node keeps. The node
   * refuses if its log no longer ends where the earlier copy {@code expected} does.
   */
  ReplicaCopy stopReplica(String address, ReplicaCopy expected) throws IOException;

  /** Returns a client that sends the seed to one of the new voters. */
  SeedNode seedNode(String name, String address);

  /** Reads the cluster state from the metadata group, linearizably. */
  ClusterState readMeta() throws IOException;

  /** Reads which process may write to each backup location, and how far the logs are archived. */
  BackupRecord readBackupRecord() throws IOException;

  /** Returns false, without writing, if a record was modified concurrently. */
  boolean commit(StateChange change) throws IOException;

  /** Returns the time in microseconds since 1970. */
  long nowMicros();

  void pause(Duration time) throws IOException;
}
