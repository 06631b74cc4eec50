package dev.flotilla.redis.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyTypeTest {
  @Test
  void everyStoredNumberHasItsDescription() {
    for (ValueType stored : ValueType.values()) {
      assertThat(KeyType.of(stored).storedType()).isEqualTo(stored);
    }
  }

  @Test
  void collectionsHaveRedissNames() {
    assertThat(KeyType.collections())
        .map(KeyType::redisName)
        .containsExactly("hash", "list", "set", "zset", "stream");
  }

  @Test
  void onlyCommandFamiliesAndTreesReferToSpecificCollectionTypes() throws IOException {
    Pattern named = Pattern.compile("(KeyType\\.|VALUE_TYPE_)(HASH|LIST|SET|ZSET|STREAM)\\b");
    Path root = Path.of("src/main/java/dev/flotilla/redis");
    List<String> naming = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (named.matcher(Files.readString(file)).find()) {
          naming.add(root.relativize(file).toString());
        }
      }
    }
    assertThat(naming)
        .filteredOn(file -> !file.matches("(hash|list|set|zset|stream|sort)/.*"))
        .containsExactlyInAnyOrder(
            "view/KeyType.java",
            "rdb/RdbValueReader.java", // it translates the numbers of Redis's format
            "tree/TreeHash.java",
            "tree/TreeList.java",
            "tree/TreeMembers.java",
            "tree/TreeZSet.java",
            "tree/TreeStream.java");
  }
}
