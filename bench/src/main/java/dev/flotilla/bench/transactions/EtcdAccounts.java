package dev.flotilla.bench.transactions;

import com.google.protobuf.ByteString;
import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.protocol.EtcdClient;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Stores the accounts of the bank transfer benchmark in etcd, using one connection to the leader.
 */
final class EtcdAccounts implements AccountStore {
  private final Deployment members;
  private volatile ManagedChannel channel;

  EtcdAccounts(Deployment members) throws IOException, InterruptedException {
    this.members = members;
    this.channel = connect(members);
  }

  private static ManagedChannel connect(Deployment members)
      throws IOException, InterruptedException {
    return EtcdClient.channels(SystemDrivers.address(members.etcdLeader()), 1).getFirst();
  }

  @Override
  public void create(List<String> accounts, long balance) {
    TxnRequest.Builder puts = TxnRequest.newBuilder();
    accounts.forEach(name -> puts.addSuccess(put(ByteString.copyFromUtf8(name), balance)));
    var unused = stub().txn(puts.build());
  }

  @Override
  public void transfer(String from, String to) {
    KVGrpc.KVBlockingStub stub = stub(); // The stub's deadline bounds the retry loop.
    TxnRequest.Builder write;
    do {
      List<KeyValue> both = read(stub, List.of(from, to));
      write = TxnRequest.newBuilder();
      addConditionalUpdate(write, both.get(0), -1);
      addConditionalUpdate(write, both.get(1), 1);
    } while (!stub.txn(write.build()).getSucceeded());
  }

  private static void addConditionalUpdate(TxnRequest.Builder write, KeyValue account, long delta) {
    write
        .addCompare(
            Compare.newBuilder()
                .setTarget(Compare.CompareTarget.MOD)
                .setKey(account.getKey())
                .setModRevision(account.getModRevision()))
        .addSuccess(put(account.getKey(), balance(account) + delta));
  }

  @Override
  public List<Long> balances(List<String> accounts) {
    return read(stub(), accounts).stream().map(EtcdAccounts::balance).toList();
  }

  private static List<KeyValue> read(KVGrpc.KVBlockingStub stub, List<String> accounts) {
    TxnRequest.Builder ranges = TxnRequest.newBuilder();
    for (String name : accounts) {
      ranges.addSuccess(
          RequestOp.newBuilder()
              .setRequestRange(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(name))));
    }
    return stub.txn(ranges.build()).getResponsesList().stream()
        .flatMap(response -> response.getResponseRange().getKvsList().stream())
        .toList();
  }

  private static RequestOp.Builder put(ByteString key, long balance) {
    ByteString value = ByteString.copyFromUtf8(Long.toString(balance));
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value));
  }

  private static long balance(KeyValue account) {
    return Long.parseLong(account.getValue().toStringUtf8());
  }

  private KVGrpc.KVBlockingStub stub() {
    return KVGrpc.newBlockingStub(channel)
        .withDeadline(Deadline.after(SystemDrivers.TIMEOUT.toNanos(), TimeUnit.NANOSECONDS));
  }

  /**
   * Reconnects to the leader, which may have changed while the benchmark paused etcd to measure
   * another system.
   */
  @Override
  public void awaitServers() throws IOException, InterruptedException {
    close();
    channel = connect(members);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
