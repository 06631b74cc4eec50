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
 * The cluster and the time, as a recovery uses them. Calls block, each for a limited time. Nodes
 * are named by their gRPC addresses, and {@code recovery.proto} describes their calls.
 */
public interface RecoveryPorts {

  /** Where to look for nodes first, by id. These addresses go before those in {@code meta}. */
  SortedMap<Integer, String> addresses();

  /** Asks all at once, and returns the answers of this cluster's nodes. */
  SortedMap<Integer, NodeStatus> statuses(SortedMap<Integer, String> addresses);

  Inspection inspect(String address) throws IOException;

  SlotReport slots(String address, int group) throws IOException;

  ReplicaCopy copy(String address, int group, boolean stateOnly) throws IOException;

  ByteString read(String address, ReadCopyRequest request) throws IOException;

  void drop(String address, String folder) throws IOException;

  /** Returns the copy that the node keeps. */
  ReplicaCopy stop(String address, ReplicaCopy read) throws IOException;

  /** For giving the new state to a founder. */
  SeedNode seedNode(String name, String address);

  /** Reads linearizably. */
  ClusterState readMeta() throws IOException;

  /** The record of backups in {@code meta}. */
  BackupRecord readBackupRecord() throws IOException;

  /** Returns false if a record has changed, and nothing was written. */
  boolean commit(StateChange change) throws IOException;

  /** Since 1970. */
  long nowMicros();

  void pause(Duration time) throws IOException;
}
