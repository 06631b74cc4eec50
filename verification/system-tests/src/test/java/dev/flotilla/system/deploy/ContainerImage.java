package dev.flotilla.system.deploy;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.testcontainers.DockerClientFactory;

/**
 * The image under test, built by deploy/docker/build.sh as an operator would build it. The base
 * image must exist locally, because no registry is contacted.
 */
final class ContainerImage {
  /** The base image, which needs bash but not Java. deploy/docker/make-base.sh builds one. */
  private static final String BASE =
      System.getProperty("flotilla.container.base", "flotilla-base:bookworm");

  private static final String NAME = "flotilla:container-test";
  private static final Path DEPLOY = Checkout.ROOT.resolve("deploy");

  private ContainerImage() {}

  /** Returns the reason why this machine cannot run containers, or empty if it can. */
  static Optional<String> lacking() {
    Optional<String> engine = lackingEngine();
    return engine.isPresent() ? engine : lackingCommand().or(ContainerImage::lackingBase);
  }

  private static Optional<String> lackingEngine() {
    // Ryuk, the resource reaper of Testcontainers, is an image that would have to be pulled.
    if (!Boolean.parseBoolean(System.getenv("TESTCONTAINERS_RYUK_DISABLED"))) {
      return Optional.of("TESTCONTAINERS_RYUK_DISABLED is not true, and no image can be pulled");
    }
    try {
      return DockerClientFactory.instance().isDockerAvailable()
          ? Optional.empty()
          : Optional.of("no container engine answers");
    } catch (RuntimeException e) {
      return Optional.of("no container engine answers: " + e.getMessage());
    }
  }

  private static Optional<String> lackingCommand() {
    try {
      Process process =
          new ProcessBuilder("docker", "version")
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.waitFor(30, TimeUnit.SECONDS) && process.exitValue() == 0
          ? Optional.empty()
          : Optional.of("the command docker does not reach its engine");
    } catch (IOException e) {
      return Optional.of("there is no command docker");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of("interrupted");
    }
  }

  private static Optional<String> lackingBase() {
    try {
      DockerClientFactory.instance().client().inspectImageCmd(BASE).exec();
      return Optional.empty();
    } catch (NotFoundException e) {
      return Optional.of(
          "there is no image "
              + BASE
              + ": make it with deploy/docker/make-base.sh, or name another with"
              + " -Dflotilla.container.base");
    } catch (DockerException e) {
      return Optional.of("the engine cannot say whether there is an image " + BASE + ": " + e);
    }
  }

  /**
   * Builds the image with the Java these tests run on.
   *
   * @return its name
   * @throws AssertionError with the end of what was printed, when it cannot be built
   */
  static String build() throws IOException, InterruptedException {
    Path log = Path.of("target", "container-image.log").toAbsolutePath();
    Process process =
        new ProcessBuilder(
                List.of(
                    "env",
                    "FLOTILLA_PREPARED=1", // the code under test is already built
                    "bash",
                    DEPLOY.resolve("docker/build.sh").toString(),
                    "--base",
                    BASE,
                    "--jdk",
                    System.getProperty("java.home"),
                    "--rehearse",
                    System.getProperty("flotilla.container.rehearse", "no"),
                    "--tag",
                    NAME))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    boolean ended = process.waitFor(10, TimeUnit.MINUTES);
    if (!ended) {
      process.destroyForcibly();
    }
    if (!ended || process.exitValue() != 0) {
      List<String> lines = Files.readAllLines(log);
      throw new AssertionError(
          "the image was not built:\n"
              + String.join("\n", lines.subList(Math.max(0, lines.size() - 25), lines.size())));
    }
    return NAME;
  }
}
