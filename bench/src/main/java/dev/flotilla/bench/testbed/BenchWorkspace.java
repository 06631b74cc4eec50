package dev.flotilla.bench.testbed;

import java.nio.file.Path;

/**
 * What the script {@code bench/run} has prepared.
 *
 * @param root of the repository
 * @param work an empty directory on a real disk, for all data
 * @param baseline a built checkout of the early commit that the part {@code stream} compares with
 * @param kubeApiServer the program
 */
public record BenchWorkspace(Path root, Path work, Path baseline, String kubeApiServer) {}
