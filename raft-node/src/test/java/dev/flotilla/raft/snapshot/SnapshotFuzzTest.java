package dev.flotilla.raft.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.snapshot.SnapshotFleet.Node;
import dev.flotilla.raft.snapshot.SnapshotFleet.Parcel;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import dev.flotilla.testing.Fuzzer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Fuzzes manifests, chunks and reports. Any snapshot that gets stored must have correct checksums.
 */
@Isolated("the fuzzer reads System.out")
final class SnapshotFuzzTest {
  private static final int[] SIZES = {1_500, 0, 700};

  @Test
  void fuzzedBinaryMessagesCorruptNoStoredSnapshot() throws IOException {
    Fuzzer bytes =
        Fuzzer.of("snapshot messages").allow(InvalidProtocolBufferException.class).inputs(500);
    transferred().forEach(parcel -> bytes.example(parcel.message().toByteArray()));
    bytes.run(input -> interrupt(BulkMessage.parseFrom(input)));
  }

  @Test
  void fuzzedTextFormatMessagesCorruptNoStoredSnapshot() throws IOException {
    Fuzzer texts =
        Fuzzer.of("snapshot messages as text").allow(TextFormat.ParseException.class).inputs(500);
    transferred().stream()
        .filter(parcel -> !parcel.message().hasChunk())
        .forEach(parcel -> texts.examples(parcel.message().toString()));
    texts.run(input -> {
      BulkMessage.Builder message = BulkMessage.newBuilder();
      TextFormat.merge(new String(input, StandardCharsets.UTF_8), message);
      interrupt(message.build());
    });
  }

  private static List<Parcel> transferred() throws IOException {
    SnapshotFleet fleet = new SnapshotFleet(1);
    Node leader = fleet.node(1);
    fleet.node(2);
    leader.exchange.send(1, 2, 7, fleet.publish(leader, 1, 100, SIZES));
    fleet.runUntil("sent", () -> !fleet.sent(1).isEmpty());
    return fleet.carried;
  }

  /** The message reaches both ends in the middle of a transfer. */
  private static void interrupt(BulkMessage message) throws IOException {
    SnapshotFleet fleet = new SnapshotFleet(1);
    Node leader = fleet.node(1);
    Node follower = fleet.node(2);
    leader.exchange.send(1, 2, 7, fleet.publish(leader, 1, 100, SIZES));
    fleet.runUntil("some of it", () -> fleet.chunksCarried() == 2);
    follower.exchange.onBulk(1, message.toBuilder().setFrom(1).setTo(2).build());
    leader.exchange.onBulk(2, message.toBuilder().setFrom(2).setTo(1).build());
    fleet.runFor(10_000_000_000L);
    for (Node node : List.of(leader, follower)) {
      for (StoredSnapshot stored : node.store().latest().stream().toList()) {
        assertThat(node.store().verify(stored)).isTrue();
      }
    }
  }

  /** A name that the file system refuses would look like a failed disk, which stops the node. */
  @Test
  void filesHaveNamesThatEveryFileSystemTakes() throws IOException {
    SnapshotFleet fleet = new SnapshotFleet(1);
    SnapshotManifest manifest = fleet.publish(fleet.node(1), 1, 100, SIZES).manifest();
    assertThat(ManifestFile.validationError(manifest, 1)).isEmpty();
    for (String name : List.of("", ".", "..", "a/b", "a b", "\u0000", "\u00fc", "a".repeat(201))) {
      SnapshotManifest.Builder renamed = manifest.toBuilder();
      renamed.getFilesBuilder(0).setName(name);
      assertThat(ManifestFile.validationError(renamed.build(), 1)).as(name).isPresent();
    }
  }

  @Test
  void aFuzzedManifestIsRefusedOrReadUnchanged() throws IOException {
    SnapshotFleet fleet = new SnapshotFleet(1);
    Node leader = fleet.node(1);
    StoredSnapshot snapshot = fleet.publish(leader, 1, 100, SIZES);
    Fuzzer.of("snapshot manifests")
        .allow(SnapshotDamagedException.class)
        .example(leader.disk.content(snapshot.directory() + "/" + ManifestFile.NAME))
        .run(input -> {
          SimulatedDisk disk = new SimulatedDisk();
          disk.createDirectories("s");
          SnapshotFleet.write(disk, "s/" + ManifestFile.NAME, input);
          assertThat(ManifestFile.read(disk, "s", 1)).isEqualTo(snapshot.manifest());
        });
  }
}
