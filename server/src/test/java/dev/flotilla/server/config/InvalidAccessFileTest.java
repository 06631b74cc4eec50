package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.access.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** While the access file is invalid, only the users whose lines and roles are unchanged work. */
final class InvalidAccessFileTest {
  private static final String ANN =
      "  - {name: ann, roles: [shop], tokens: [" + hash("ann") + "]}\n";
  private static final String SECOND_TOKEN = "      - " + hash("bob2") + "\n";
  private static final String BOB =
      "  - name: bob\n    roles: [shop, jobs]\n    tokens:\n      - "
          + hash("bob")
          + "\n"
          + SECOND_TOKEN;
  private static final String JOBS = "  - name: jobs\n    write:\n      - jobs/\n";
  private static final String VALID =
      "users:\n" + ANN + BOB + "roles:\n  - {name: shop, read: [shop/], write: [shop/]}\n" + JOBS;
  private static final String TYPO = "oops: [\n";

  @TempDir private Path temp;
  private Path file;
  private AccessFile access;

  /** The callers that logged in while the file was valid, as open connections did. */
  private List<Principal> connected;

  private static String hash(String token) {
    return "\"sha256:" + HexFormat.of().formatHex(Tokens.hash(token).toByteArray()) + "\"";
  }

  @BeforeEach
  void open() throws IOException {
    file = Files.writeString(temp.resolve("access.yaml"), VALID);
    access = AccessFile.open(file);
    connected =
        Stream.of("ann", "bob2").map(token -> access.current().identify(token).get()).toList();
  }

  @AfterEach
  void close() {
    access.close();
  }

  private List<String> working() {
    access.refresh();
    assertThat(access.current().isAuthDisabled()).isFalse();
    return connected.stream()
        .filter(principal -> access.current().permissions(principal).includes(Privilege.USER))
        .map(Principal::user)
        .toList();
  }

  private List<String> workingWith(String text) throws IOException {
    Files.writeString(file, text);
    return working();
  }

  @Test
  void aMistakeElsewhereLocksNobodyOut() throws IOException {
    for (String text :
        List.of(
            VALID + TYPO,
            VALID + "  - {name: new, reads: [a/]}\n",
            VALID.replace("roles:\n", "rolse:\n"),
            VALID.replace(BOB, "   - {name: carl}\n" + BOB),
            VALID.replace("\n", " \r\n\n# a comment\n") + TYPO,
            VALID.replace(ANN + BOB, BOB + ANN) + TYPO)) {
      assertThat(workingWith(text)).as(text).containsExactly("ann", "bob");
    }
  }

  @Test
  void aUserWhoseEntryOrRoleHasChangedIsLockedOut() throws IOException {
    for (String text :
        List.of(
            VALID.replace(BOB, ""),
            VALID.replace(BOB, BOB.replaceAll("(?m)^", "#")),
            VALID.replace(BOB, BOB.replaceAll("(?m)^", "//")),
            VALID.replace(BOB, "/*\n" + BOB + "*/\n"),
            VALID.replace(BOB, "<<<<<<< ours\n" + BOB + "=======\n>>>>>>> theirs\n"),
            VALID.replace(BOB, "former-users:\n" + BOB),
            VALID.replace(BOB, BOB + "    disabled: true\n"),
            VALID.replace(SECOND_TOKEN, ""),
            VALID.replace(SECOND_TOKEN, "#" + SECOND_TOKEN),
            VALID.replace("[shop, jobs]", "[shop]"),
            VALID.replace(JOBS, ""),
            VALID.replace("- jobs/", "- jobs/mail/"),
            VALID + "    deny-mass-deletion: true\n")) {
      assertThat(workingWith(text + TYPO)).as(text).containsExactly("ann");
    }
  }

  @Test
  void aFileThatIsCutOrGoneKeepsOnlyWhatItStillHas() throws IOException {
    assertThat(workingWith(VALID.substring(0, VALID.indexOf("ite:\n      - jobs"))))
        .containsExactly("ann");
    assertThat(workingWith("users:\n" + ANN + BOB)).isEmpty();
    assertThat(workingWith("")).isEmpty();
    assertThat(workingWith(VALID + TYPO)).containsExactly("ann", "bob");
    Files.delete(file);
    assertThat(working()).isEmpty();
    Files.createDirectory(file);
    assertThat(working()).isEmpty();
    Files.delete(file);
    assertThat(workingWith(VALID)).containsExactly("ann", "bob");
  }

  @Test
  void everyLineOfAnEntryCountsInJsonToo() throws IOException {
    String json =
        "{\n\"users\": [\n{\n\"name\": \"ann\",\n\"roles\": [\"root\"],\n\"tokens\": [\n%s\n]\n}\n]\n}"
            .formatted(hash("ann"));
    assertThat(workingWith(json)).containsExactly("ann");
    assertThat(workingWith(json + "}")).containsExactly("ann");
    assertThat(workingWith(json.replace(hash("ann"), hash("new")) + "}")).isEmpty();
  }

  @Test
  void aChangedRoleGivesATokenOfAnIssuerNothingAndLiftsNoDenial() throws IOException {
    String denying = VALID + "    deny-mass-deletion: true\n";
    var _ = workingWith(denying);
    var _ = workingWith(denying.replace("- jobs/", "- other/") + TYPO);

    Permissions holder =
        access
            .current()
            .permissions(new Principal("jwt:x", Set.of("shop", "jobs"), ByteString.EMPTY));
    assertThat(holder.mayWrite(ByteString.copyFromUtf8("shop/1"))).isTrue();
    assertThat(holder.mayWrite(ByteString.copyFromUtf8("jobs/1"))).isFalse();
    assertThat(holder.mayMassDelete()).isFalse();
  }
}
