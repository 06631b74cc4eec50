package dev.flotilla.control.secret;

import com.google.protobuf.ByteString;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.BalancerInfo;
import dev.flotilla.proto.health.v1.BalancerReport;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** What the nodes' answers, by name, say about the secret on the cluster's servers. */
record SecretSurvey(SortedMap<String, NodeAnswer> answers) {

  List<String> silentNodes() {
    return nodes(answer -> answer instanceof NodeAnswer.Unreachable && !isRefusal(answer));
  }

  /** Returns the nodes and balancers that do not have the secret with this id. */
  List<String> serversWithout(ByteString secretId) {
    List<String> nodes =
        nodes(answer ->
            isRefusal(answer)
                || (answer instanceof NodeAnswer.Answered(NodeStatus status)
                    && !status.getCallerHasSecret()));
    Stream<String> balancers =
        balancers()
            .filter(balancer -> !balancer.getSecretId().equals(secretId))
            .map(balancer ->
                balancer.getName().isEmpty()
                    ? "a balancer of an earlier release"
                    : "the balancer " + balancer.getName())
            .distinct();
    return Stream.concat(nodes.stream(), balancers).toList();
  }

  /**
   * Returns the nodes that have not confirmed that they require the secret, or that they do not.
   */
  List<String> nodesNotAt(boolean required) {
    return nodes(answer ->
        !(answer instanceof NodeAnswer.Answered(NodeStatus status)
            && status.getSecretRequired() == required));
  }

  boolean anyBalancerHasAccessFile() {
    return balancers().anyMatch(BalancerInfo::getHasAccessFile);
  }

  private static boolean isRefusal(NodeAnswer answer) {
    return answer.equals(NodeAnswer.Unreachable.OTHER_SECRET);
  }

  private List<String> nodes(Predicate<NodeAnswer> filter) {
    return answers.entrySet().stream()
        .filter(node -> filter.test(node.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private Stream<BalancerInfo> balancers() {
    return answers.values().stream()
        .flatMap(answer ->
            answer instanceof NodeAnswer.Answered(NodeStatus status)
                ? status.getHealth().getBalancersList().stream()
                : Stream.empty())
        .map(BalancerReport::getInfo);
  }
}
