package dev.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.CheckedOutput;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class MainTest {
  @Test
  void argumentsAreUtf8WhateverTheLocale() throws CharacterCodingException {
    byte[] commandLine = "java\0Main\0set\0дом\0\0".getBytes(StandardCharsets.UTF_8);
    assertThat(Main.decodeUtf8(new String[] {"set", "\ufffd\ufffd\ufffd", ""}, commandLine))
        .containsExactly("set", "дом", "");
  }

  @Test
  void argumentsThatAreNoUtf8AreRefused() {
    byte[] commandLine = {'s', 'e', 't', 0, (byte) 0xff, 0};
    assertThatThrownBy(() -> Main.decodeUtf8(new String[] {"set", "\ufffd"}, commandLine))
        .isInstanceOf(CharacterCodingException.class);
  }

  private static int exitCode(String problem) {
    CheckedOutput output =
        new CheckedOutput(
            new OutputStream() {
              @Override
              public void write(int next) throws IOException {
                throw new IOException(problem);
              }
            });
    new PrintStream(output).println("lost");
    return output.exitCode(ExitCode.DONE);
  }

  @Test
  void anOutputErrorFailsTheCommandUnlessItIsABrokenPipe() {
    PrintStream err = System.err;
    System.setErr(new PrintStream(OutputStream.nullOutputStream()));
    try {
      assertThat(exitCode("No space left on device")).isEqualTo(ExitCode.FAILED);
    } finally {
      System.setErr(err);
    }
    assertThat(exitCode("Broken pipe")).isEqualTo(ExitCode.DONE);
  }
}
