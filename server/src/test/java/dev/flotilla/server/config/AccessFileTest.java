package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Privilege;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AccessFileTest {
  /** A valid access file. The token hash is the SHA-256 of "test". */
  static final String GOOD =
      """
      users:
        - name: ann
          roles: [shop]
          tokens: ["sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"]
      roles:
        - {name: shop, read: [shop/], write: [shop/orders/], level: observe}
      """;

  @TempDir Path temp;

  private Permissions permissions(AccessRules rules) {
    return rules.permissions(rules.identify("test").orElseThrow());
  }

  @Test
  void aFileGivesUsersTheirRights() {
    Permissions ann = permissions(AccessFileVersion.parse(temp, GOOD).rules());
    assertThat(ann.mayRead(ByteString.copyFromUtf8("shop/1"))).isTrue();
    assertThat(ann.mayWrite(ByteString.copyFromUtf8("shop/1"))).isFalse();
    assertThat(ann.mayWrite(ByteString.copyFromUtf8("shop/orders/1"))).isTrue();
    assertThat(ann.includes(Privilege.OBSERVE)).isTrue();
  }

  @Test
  void aMistakeIsNamedWithItsLine() {
    assertThatThrownBy(() -> AccessFileVersion.parse(temp, GOOD.replace("[shop]", "[shopp]")))
        .hasMessageContaining(":3: users.ann.roles: there is no role shopp (did you mean shop?)");
    assertThatThrownBy(() -> AccessFileVersion.parse(temp, GOOD.replace("sha256:", "")))
        .hasMessageContaining("users.ann.tokens: expected sha256:");
  }

  @Test
  void aChangedFileIsReadAgain() throws IOException {
    Path file = temp.resolve("access.yaml");
    Files.writeString(file, GOOD);
    try (AccessFile access = AccessFile.open(file)) {
      Files.writeString(file, GOOD.replace("observe", "operate"));
      access.refresh();
      assertThat(permissions(access.current()).includes(Privilege.OPERATE)).isTrue();
    }
  }

  @Test
  void aRoleMayMassDeleteUnlessTheFileDeniesIt() {
    String denying = GOOD.replace("level: observe", "level: observe, deny-mass-deletion: true");
    assertThat(permissions(AccessFileVersion.parse(temp, GOOD).rules()).mayMassDelete()).isTrue();
    assertThat(permissions(AccessFileVersion.parse(temp, denying).rules()).mayMassDelete())
        .isFalse();
  }
}
