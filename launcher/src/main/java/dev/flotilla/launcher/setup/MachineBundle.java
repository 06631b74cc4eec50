package dev.flotilla.launcher.setup;

import dev.flotilla.common.text.TextFile;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * The cluster file and certificates that one machine needs in {@code /etc/flotilla}, which {@code
 * flotilla setup} distributes as a ZIP file. A bundle contains no private key of another machine,
 * of the admin or of the certificate authority.
 *
 * @param files the contents of the files, keyed by path relative to {@code /etc/flotilla}
 */
record MachineBundle(ClusterConfig config, ClusterMachine machine, Map<String, String> files) {
  static final Path DIRECTORY = Installation.CLUSTER_FILE.resolveSibling("");
  static final String CLUSTER_FILE = "cluster.yaml";
  static final String CA_FILE = "tls/ca.crt";
  static final String CRL_FILE = "tls/ca.crl";

  private static final int MAX_FILES = 7;
  private static final int MAX_FILE_BYTES = 1 << 20;

  /** Collects the cluster file and the machine's files from the {@code tls} directory beside it. */
  static MachineBundle of(Path clusterFile, ClusterConfig config, ClusterMachine machine)
      throws IOException {
    Map<String, String> files = new LinkedHashMap<>();
    for (String name :
        fileNames(config, machine, Files.exists(clusterFile.resolveSibling(CRL_FILE)))) {
      files.put(
          name,
          TextFile.read(
              name.equals(CLUSTER_FILE) ? clusterFile : clusterFile.resolveSibling(name)));
    }
    return new MachineBundle(config, machine, files);
  }

  /**
   * Returns the file names in installation order. The CA certificate comes first, because a
   * repeated installation compares it to recognize that the files already there belong to this
   * cluster. The cluster file comes last, because no service starts without it.
   */
  private static List<String> fileNames(
      ClusterConfig config, ClusterMachine machine, boolean hasCrl) {
    List<String> names = new ArrayList<>(List.of(CA_FILE));
    if (hasCrl) {
      names.add(CRL_FILE);
    }
    for (CertificateNames holder : machine.certificates(config)) {
      names.add("tls/" + holder.file() + ".key");
      names.add("tls/" + holder.file() + ".crt");
    }
    names.add(CLUSTER_FILE);
    return names;
  }

  /** Returns a file's contents, or an empty string if the bundle lacks the file. */
  String text(String name) {
    return files.getOrDefault(name, "");
  }

  byte[] toZip() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      for (String name : files.keySet()) {
        ZipEntry entry = new ZipEntry(name);
        entry.setTime(0); // Makes the archive reproducible.
        zip.putNextEntry(entry);
        zip.write(text(name).getBytes(StandardCharsets.UTF_8));
      }
    }
    return bytes.toByteArray();
  }

  /** Reads a bundle from a ZIP stream, which must have exactly the files of one machine. */
  static MachineBundle read(InputStream in) throws IOException {
    Map<String, String> files = new LinkedHashMap<>();
    try (ZipInputStream zip = new ZipInputStream(in)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        String text = new String(zip.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8);
        if (zip.read() >= 0
            || files.put(entry.getName(), text) != null
            || files.size() > MAX_FILES) {
          throw invalidBundle();
        }
      }
    } catch (ZipException | EOFException | IllegalArgumentException e) {
      throw invalidBundle();
    }
    String text = files.get(CLUSTER_FILE);
    if (text == null) {
      throw invalidBundle();
    }
    ClusterConfig config = ClusterYaml.parse(CLUSTER_FILE, text, DIRECTORY, Overrides.none());
    return ClusterMachine.all(config).stream()
        .filter(machine ->
            fileNames(config, machine, files.containsKey(CRL_FILE))
                .equals(List.copyOf(files.keySet())))
        .map(machine -> new MachineBundle(config, machine, files))
        .findFirst()
        .orElseThrow(MachineBundle::invalidBundle);
  }

  private static CommandFailure invalidBundle() {
    return BootstrapChecks.preconditionFailed(
        "this is not a bundle, or it is damaged.",
        "Copy it again from the directory bundles, which flotilla setup create writes.");
  }
}
