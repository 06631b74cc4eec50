package dev.flotilla.bench.testbed;

import java.nio.file.Path;

/**
 * The paths that the {@code bench/run} script prepares for the benchmarks.
 *
 * @param root the root of the repository
 * @param work an empty directory on a real disk, for all data
 * @param baseline a built checkout of the old commit with which the benchmark of the native gRPC
 *     protocol ({@code --only stream}) compares this build
 * @param kubeApiServer the path of the {@code kube-apiserver} executable
 */
public record BenchWorkspace(Path root, Path work, Path baseline, String kubeApiServer) {}
