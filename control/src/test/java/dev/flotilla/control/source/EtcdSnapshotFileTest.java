package dev.flotilla.control.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.source.v1.EtcdSnapshotHeader;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class EtcdSnapshotFileTest {
  private static final Map<String, String> FILES = Map.of("CURRENT", "one", "LOCK", "");

  private record Checkpoint(Map<String, String> files) implements SourceCheckpoint {
    @Override
    public OpenedCheckpoint description() {
      OpenedCheckpoint.Builder description = OpenedCheckpoint.newBuilder().setIndex(9);
      new TreeMap<>(files)
          .forEach((name, text) ->
              description.addFilesBuilder().setName(name).setSizeBytes(text.length()));
      return description.build();
    }

    @Override
    public ByteString sha256(Part part) {
      throw new UnsupportedOperationException();
    }

    @Override
    public InputStream read(Part part) {
      return ByteString.copyFromUtf8(files.get(part.file())).newInput();
    }

    @Override
    public void close() {}
  }

  private static byte[] write(Map<String, String> files, int level) throws IOException {
    Checkpoint checkpoint = new Checkpoint(files);
    EtcdSnapshotHeader header =
        EtcdSnapshotHeader.newBuilder()
            .setLevel(level)
            .setCheckpoint(checkpoint.description())
            .build();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    EtcdSnapshotFile.write(header, checkpoint, out);
    assertThat(out.size()).isEqualTo(EtcdSnapshotFile.sizeBytes(header));
    return out.toByteArray();
  }

  private static Map<String, String> unpack(byte[] file) throws IOException {
    Map<String, ByteArrayOutputStream> written = new TreeMap<>();
    EtcdSnapshotFile.unpack(
        new ByteArrayInputStream(file),
        name -> written.computeIfAbsent(name, _ -> new ByteArrayOutputStream()));
    Map<String, String> files = new TreeMap<>();
    written.forEach((name, bytes) -> files.put(name, bytes.toString(StandardCharsets.UTF_8)));
    return files;
  }

  @Test
  void everyLengthIsPaddedAsEtcdsClientExpects() throws IOException {
    for (int length = 0; length <= 1_100; length++) {
      Map<String, String> files = Map.of("000001.sst", "x".repeat(length));
      byte[] file = write(files, 4);
      assertThat(file.length % 512).isEqualTo(32);
      assertThat(unpack(file)).isEqualTo(files);
    }
  }

  @Test
  void formatOneStaysAsItIs() throws IOException {
    assertThat(HexFormat.of().formatHex(write(FILES, 4)))
        .startsWith(
            "466c6f74696c6c61536e617073686f74" // the name
                + "00000001" // the version
                + "0000001b" // the header's length
                + "18042a172009420b0a0743555252454e54100342060a044c4f434b"
                + "6f6e650000");
  }

  @Test
  void everyBitFlipAndTruncationIsDetected() throws IOException {
    byte[] file = write(FILES, 4);
    for (int at = 0; at < file.length; at++) {
      byte[] flipped = file.clone();
      flipped[at] ^= (byte) (1 << (at % 8));
      byte[] cut = Arrays.copyOf(file, at);
      assertThatThrownBy(() -> unpack(flipped)).hasMessageMatching("(is|has) .*");
      assertThatThrownBy(() -> unpack(cut)).hasMessageMatching("is (cut short|no snapshot.*)");
    }
    assertThatThrownBy(() -> unpack(Arrays.copyOf(file, file.length + 1)))
        .hasMessageContaining("checksum");
  }

  @Test
  void laterVersionsAndLevelsAndNamesOutsideTheFolderAreRefused() throws IOException {
    byte[] later = write(FILES, 4);
    later[19] = 2;
    assertThatThrownBy(() -> unpack(later)).hasMessageStartingWith("has the format 2");
    assertThatThrownBy(() -> unpack(write(FILES, 99))).hasMessageStartingWith("is of level 99");
    assertThatThrownBy(() -> unpack(write(Map.of("../x", ""), 4)))
        .hasMessageContaining("invalid file");
  }
}
