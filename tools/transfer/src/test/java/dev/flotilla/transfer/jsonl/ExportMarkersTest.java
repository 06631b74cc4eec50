package dev.flotilla.transfer.jsonl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that export lines written directly from bytes equal the output of the equivalent JSON tree.
 */
final class ExportMarkersTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ExportMarkers.Writer writer = new ExportMarkers.Writer(out);

  private static List<byte[]> values() {
    List<byte[]> values = new ArrayList<>();
    IntStream.range(0, 256).forEach(one -> values.add(new byte[] {(byte) one}));
    // A surrogate, an overlong form, a number beyond Unicode, and half a character.
    Stream.of("eda080", "c080", "f4908080", "61e282")
        .forEach(hex -> values.add(HexFormat.of().parseHex(hex)));
    String mixed = "a/\"\\\n\u0001\u00fc\u2028\ufffd\ud83d\ude00}";
    Stream.of("", mixed, mixed.repeat(5_000), "\u0001".repeat(20_000), "\u20ac".repeat(20_000))
        .forEach(text -> values.add(text.getBytes(UTF_8)));
    return values.reversed();
  }

  @Test
  void linesMatchJacksonsOutputForArbitraryBytes() throws IOException {
    List<ObjectNode> lines = new ArrayList<>();
    for (byte[] bytes : values()) {
      OptionalLong expiry =
          lines.size() % 2 == 0 ? OptionalLong.of(1L << 41) : OptionalLong.empty();
      writer.add(new ExportedKey(bytes, bytes, Long.MAX_VALUE, expiry));
      ObjectNode line = JsonMapper.shared().createObjectNode();
      LineFields.put(line, "key", bytes);
      LineFields.put(line, "value", bytes);
      line.put("revision", Long.MAX_VALUE);
      expiry.ifPresent(time -> line.put("expires_at_millis", time));
      lines.add(line.put("export", true));
    }
    assertThat(out.toString(UTF_8)).endsWith("}\n").hasLineCount(lines.size() - 1);
    writer.finish();
    lines.getLast().put("export_keys", lines.size());
    assertThat(out.toString(UTF_8).lines())
        .containsExactlyElementsOf(lines.stream().map(ObjectNode::toString).toList());
  }

  @Test
  void anEmptyExportHasOnlyTheEndMarker() throws IOException {
    writer.finish();
    assertThat(out.toString(UTF_8)).isEqualTo("{\"export_keys\":0}\n");
  }
}
