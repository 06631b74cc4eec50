package dev.flotilla.redis.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandTableTest {
  private final RedisFixture redis = new RedisFixture();

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      textBlock =
          """
          nothing a b; "ERR unknown command 'nothing', with args beginning with: 'a' 'b' "
          gEt; ERR wrong number of arguments for 'get' command
          mset a b c; ERR wrong number of arguments for 'mset' command
          command nothing; ERR unknown subcommand 'nothing'. Try COMMAND HELP.
          command Count 1; ERR wrong number of arguments for 'command|count' command
          command getkeys get a b; ERR Invalid number of arguments specified for command
          """)
  void errorMessagesMatchRedis(String line, String error) {
    assertThat(redis.run(line)).isEqualTo(Reply.error(error));
  }

  @Test
  void anUnknownCommandErrorTruncatesLongArguments() {
    String x = "x".repeat(128);
    assertThat(redis.call(x + "y", x + "y", "z"))
        .isEqualTo(
            Reply.error("ERR unknown command '" + x + "', with args beginning with: '" + x + "' "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          C; 1; C; ''
          C key (A x | B y); 4; C a A 1; a
          C key (A | B y); -3; C a A; a
          C|SUB key [A]; -3; C SUB a; a
          C (A | B) destination [source ...]; -3; C A a b c; a b c
          C key value [key value ...]; -3; C a 1 b 2; a b
          C key [key ...] timeout; -3; C a b 0; a b
          C script numkeys [key [key ...]] [arg ...]; -3; C s 1 a b; a
          C script numkeys [key [key ...]] [arg ...]; -3; C s 3 a b; ''
          C numkeys key value [key value ...] [A]; -4; C 2 a 1 b 2 A; a b
          C destination numkeys key [key ...]; -4; C d 1 a; d a
          C [COUNT n] STREAMS key [key ...] id [id ...]; -4; C COUNT 1 streams a b 0 0; a b
          """)
  void theArityAndTheKeysFollowFromTheSyntax(String usage, int arity, String line, String keys) {
    CommandSpec command = define(usage);
    assertThat(command.arity()).isEqualTo(arity);
    assertThat(
            command.keys(Stream.of(line.split(" ")).map(ByteString::copyFromUtf8).toList()).stream()
                .map(ByteString::toStringUtf8)
                .collect(Collectors.joining(" ")))
        .isEqualTo(keys);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "C key [STORE destination]",
        "C [A] key",
        "C source count destination",
        "C key [key ...] [A]",
        "C [key]"
      })
  void keysWhosePositionsDoNotFollowMustBeDeclared(String usage) {
    assertThatIllegalArgumentException().isThrownBy(() -> define(usage));
  }

  private static CommandSpec define(String usage) {
    return CommandTable.builder().define(usage, "").runs((_, _) -> Reply.OK);
  }

  @Test
  void getkeysandflagsReportsEachKeysAccessFlags() {
    assertThat(words(redis.run("COMMAND GETKEYSANDFLAGS MGET a b")))
        .isEqualTo("((a (RO access)) (b (RO access)))");
    assertThat(words(redis.run("COMMAND GETKEYSANDFLAGS INCR a")))
        .isEqualTo("((a (RW access update)))");
    assertThat(redis.run("COMMAND GETKEYSANDFLAGS DBSIZE"))
        .isEqualTo(Reply.error("ERR The command has no key arguments"));
  }

  @Test
  void everyCommandIsDescribed() {
    long count = ((Reply.Int) redis.run("COMMAND COUNT")).value();
    assertThat(((Reply.Array) redis.run("COMMAND")).items()).hasSize((int) count);
    assertThat(((Reply.MapOf) redis.run("COMMAND DOCS")).items()).hasSize(2 * (int) count);
    assertThat(redis.run("COMMAND INFO nothing")).isEqualTo(Reply.array(Reply.NULL));
    assertThat(redis.run("COMMAND LIST FILTERBY PATTERN GETR*"))
        .isEqualTo(Reply.array(Reply.bulk("getrange")));
    assertThat(((Reply.Array) redis.run("COMMAND HELP")).items().contains(Reply.status("COUNT")))
        .isTrue();
  }

  @Test
  void theSyntaxBecomesTheArgumentsOfTheDocs() {
    assertThat(words(new SyntaxTree("key [NX | XX] field value [field value ...]").reply()))
        .isEqualTo(
            "((name key type key)"
                + " (name nx_xx type oneof flags (optional) arguments"
                + " ((name nx type pure-token token NX) (name xx type pure-token token XX)))"
                + " (name field_value type block flags (multiple) arguments"
                + " ((name field type string) (name value type string))))");
  }

  private static String words(Reply reply) {
    return switch (Reply.forVersion(RespVersion.RESP2, reply)) {
      case Reply.Array array ->
          array.items().stream()
              .map(CommandTableTest::words)
              .collect(Collectors.joining(" ", "(", ")"));
      case Reply.Bulk bulk -> bulk.value().toStringUtf8();
      case Reply.Status status -> status.text().toStringUtf8();
      default -> reply.toString();
    };
  }
}
