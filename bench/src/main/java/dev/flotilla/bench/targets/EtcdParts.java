package dev.flotilla.bench.targets;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * The benchmarks that compare Flotilla with etcd: over HTTP (Flotilla's form posts against etcd's
 * JSON gateway), over etcd's gRPC API, and as the store of a Kubernetes API server. Each is one
 * part (separately runnable section) of the benchmark suite.
 *
 * <p>A {@link Candidate} is a system and the load with which it is measured. A {@link Reading} is
 * the result of one trial (measured run), and a {@link Sample} is its stored form, labelled with
 * the measured system (the subject). The numbers passed to the runner are the lengths of warm-ups
 * and trials in seconds, or 0 for a fixed amount of work. Checked reads verify their responses.
 *
 * @param testbed starts and owns the servers of each {@link Kind} of system
 * @param runner runs the measurements, one system at a time, and stores the results
 * @param clients creates loads that run in Java, given a driver (client implementation) and a mix
 *     of operations
 * @param scale the size of the run, which is smaller for a quick run (a smoke test)
 * @param kubeApiServer the path of the {@code kube-apiserver} executable
 */
record EtcdParts(
    Testbed testbed, TrialRunner runner, JavaClients clients, Scale scale, String kubeApiServer) {
  // The names of warm-ups that several benchmarks share. Each runs only once per cluster.
  static final String HTTP_WRITES_WARM_UP = "HTTP writes";
  static final String HTTP_READS_WARM_UP = "HTTP reads";

  private static final int CONFIG_MAPS_PER_TRIAL = 2_000;
  private static final ByteString KEY = ByteString.copyFromUtf8("bench");
  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(KEY)
          .setValue(ByteString.copyFromUtf8(new BulkKeys(Scale.VALUE_BYTES).value(0)))
          .build();

  void measureHttp() throws IOException, InterruptedException {
    Deployment flotilla = testbed.get(Kind.FLOTILLA);
    Deployment etcd = testbed.get(Kind.ETCD);
    runner.warmUp(
        flotilla, "all keys", 1, clients.load(Kind.FLOTILLA, FlotillaDrivers.NATIVE_GRPC, Mix.SET));
    runner.warmUp(
        etcd, "all keys", 1, clients.load(Kind.ETCD, EtcdDrivers.GRPC_SHARED_CHANNEL, Mix.SET));
    int keys = scale.reduceIfQuick(Scale.KEYS);
    Wrk forms = new Wrk(flotilla.processes, flotilla.address(), Wrk.FORM, keys, Scale.VALUE_BYTES);
    Wrk json = new Wrk(etcd.processes, etcd.etcdLeader(), Wrk.JSON, keys, Scale.VALUE_BYTES);

    runner.warmUp(flotilla, HTTP_WRITES_WARM_UP, 90, forms::writes);
    runner.warmUp(flotilla, "smaller values", 3, forms::writes);
    List<Sample> writes =
        runner.measure(
            Experiment.HTTP_WRITES,
            4,
            List.of(
                new Candidate(Subject.FLOTILLA, flotilla, forms::writes),
                new Candidate(Subject.ETCD, etcd, json::writes)));
    runner.warmUp(flotilla, HTTP_READS_WARM_UP, 15, forms::checkedReads);
    runner.warmUp(flotilla, "checked reads", 2, forms::checkedReads);
    runner.warmUp(etcd, "checked reads", 1, json::checkedReads);
    runner.measure(
        Experiment.HTTP_READS,
        4,
        List.of(
            new Candidate(Subject.FLOTILLA, flotilla, forms::reads),
            new Candidate(Subject.ETCD, etcd, json::reads)));

    double[] rates =
        writes.stream()
            .filter(sample -> sample.subject() == Subject.ETCD)
            .mapToDouble(Sample::perSecond)
            .sorted()
            .toArray();
    double halfEtcdRate = rates[rates.length / 2] / 2;
    // Warm up at the full rate, so that the load generator's own code is JIT-compiled.
    runner.warmUp(
        flotilla,
        "the form driver",
        4,
        clients.load(Kind.FLOTILLA, FlotillaDrivers.HTTP_FORM, Mix.SET));
    runner.warmUp(etcd, "the JSON driver", 4, clients.load(Kind.ETCD, EtcdDrivers.JSON, Mix.SET));
    runner.measure(
        Experiment.OPEN_LOOP,
        7,
        List.of(
            new Candidate(
                Subject.FLOTILLA,
                flotilla,
                openLoop(Kind.FLOTILLA, FlotillaDrivers.HTTP_FORM, halfEtcdRate)),
            new Candidate(
                Subject.ETCD, etcd, openLoop(Kind.ETCD, EtcdDrivers.JSON, halfEtcdRate))));
  }

  private Reading.Generator openLoop(Kind kind, String clientType, double rate)
      throws IOException, InterruptedException {
    // Each trial begins with one unmeasured second.
    return clients.load(kind, new LoadCase(clientType, Mix.SET, Scale.CLIENTS), rate, 1);
  }

  void measureGrpc() throws IOException, InterruptedException {
    warmUpPuts();
    measureCalls(Experiment.GRPC_PUTS, "Put", PUT, 4);
    RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
    Deployment flotilla = testbed.get(Kind.FLOTILLA);
    runner.warmUp(
        flotilla,
        "ranges",
        12,
        H2load.grpc(flotilla.processes, flotilla.etcdAddress(), "Range", range, 0)::forSeconds);
    measureCalls(Experiment.GRPC_RANGES, "Range", range, Scale.VALUE_BYTES);
  }

  private void warmUpPuts() throws IOException, InterruptedException {
    Deployment flotilla = testbed.get(Kind.FLOTILLA);
    int seconds = flotilla.completedWarmUps.contains(HTTP_WRITES_WARM_UP) ? 30 : 90;
    runner.warmUp(
        flotilla,
        "puts",
        seconds,
        H2load.grpc(flotilla.processes, flotilla.etcdAddress(), "Put", PUT, 0)::forSeconds);
  }

  private void measureCalls(
      Experiment experiment, String method, MessageLite request, int minResponseBytes)
      throws IOException, InterruptedException {
    Deployment flotilla = testbed.get(Kind.FLOTILLA);
    Deployment etcd = testbed.get(Kind.ETCD);
    H2load flotillaLoad =
        H2load.grpc(flotilla.processes, flotilla.etcdAddress(), method, request, minResponseBytes);
    H2load etcdLoad =
        H2load.grpc(etcd.processes, etcd.etcdLeader(), method, request, minResponseBytes);
    runner.measure(
        experiment,
        4,
        List.of(
            new Candidate(Subject.FLOTILLA, flotilla, flotillaLoad::forSeconds),
            new Candidate(Subject.ETCD, etcd, etcdLoad::forSeconds)));
  }

  void measureKubernetes() throws IOException, InterruptedException {
    warmUpPuts();
    Deployment flotilla = testbed.get(Kind.FLOTILLA);
    Deployment etcd = testbed.get(Kind.ETCD);
    runner.measure(
        Experiment.KUBERNETES,
        2,
        List.of(
            kubernetesCandidate(
                Subject.FLOTILLA, Kind.KUBERNETES_ON_FLOTILLA, flotilla, flotilla.etcdAddress()),
            kubernetesCandidate(Subject.ETCD, Kind.KUBERNETES_ON_ETCD, etcd, etcd.etcdLeader())));
  }

  /**
   * Starts a kube-apiserver on the given store, and returns a load that creates objects through it.
   * The warm-up has a fixed number of requests, so that both stores hold the same number of
   * objects.
   */
  private Candidate kubernetesCandidate(
      Subject subject, Kind kind, Deployment store, String address)
      throws IOException, InterruptedException {
    Deployment server =
        testbed.start(kind, new KubernetesStarter(kubeApiServer, address, kind.portOffset));
    H2load creates = KubernetesStarter.configMapLoad(server);
    runner.warmUp(
        server,
        "creates",
        0,
        _ -> creates.forRequests(scale.reduceIfQuick(3 * CONFIG_MAPS_PER_TRIAL)));
    List<Long> pids = Stream.concat(store.pids().stream(), server.pids().stream()).toList();
    return new Candidate(
        subject, "", pids, _ -> creates.forRequests(scale.reduceIfQuick(CONFIG_MAPS_PER_TRIAL)));
  }
}
