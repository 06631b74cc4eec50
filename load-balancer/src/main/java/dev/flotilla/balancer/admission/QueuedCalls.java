package dev.flotilla.balancer.admission;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Finds the {@link Demand} of a request, and sends it as a {@link QueuedCall}. */
public final class QueuedCalls {
  /** The size of a range's page if its query names none. */
  private static final int MAX_PAGE_BYTES = 1 << 20;

  private QueuedCalls() {}

  /**
   * Sends a request for etcd's keys. Only transactions and linearizable ranges wait, because a
   * lease that is renewed late loses its keys.
   */
  public static CompletableFuture<MvccAnswer> send(
      Permit permit, MvccService service, MvccRequest request, CallOptions options) {
    Demand demand =
        switch (request) {
          case MvccRequest.Execute write when write.command().hasTxn() ->
              Demand.ofKey(write.group(), /* writes= */ true, write.command().getSerializedSize());
          case MvccRequest.Read read
              when read.consistency() != Consistency.STALE
                  && (read.query().hasRange() || read.query().hasTxn()) ->
              Demand.ofKey(read.group(), /* writes= */ false, pageBytesOf(read));
          default -> null;
        };
    if (demand == null) {
      return service.execute(request, options);
    }
    CompletableFuture<MvccAnswer> answer =
        QueuedCall.run(
            permit, demand, options, left -> service.execute(request, left), failed -> failed);
    int bytes =
        request instanceof MvccRequest.Execute write ? write.command().getSerializedSize() : 0;
    if (bytes <= AdmissionControl.SMALL_BYTES) {
      return answer;
    }
    // A cancelled call closes its permit at once, but its write stays in the queue or in flight.
    Reservation cancelled = permit.pool().open(Account.REQUESTS, permit.caller().shareName());
    permit.holdings().onClose(() -> cancelled.resize((long) Permit.COPIES * bytes));
    return answer.whenComplete((_, _) -> cancelled.close());
  }

  /** Returns the size of a large range's page, which is bulk work, or else 0. */
  private static int pageBytesOf(MvccRequest.Read read) {
    if (!read.large() || !read.query().hasRange()) {
      return 0;
    }
    return read.query().getPageBytes() > 0 ? read.query().getPageBytes() : MAX_PAGE_BYTES;
  }

  static CompletableFuture<KvAnswer> send(
      Permit permit,
      KvRequest request,
      CallOptions options,
      Function<CallOptions, CompletableFuture<KvAnswer>> send) {
    // A stale read needs no leader, so its answer would say nothing about the group.
    return request instanceof KvRequest.Read read && read.consistency() == Consistency.STALE
        ? send.apply(options)
        : QueuedCall.run(permit, demandOf(permit, List.of(request)), options, send, f -> f);
  }

  /** Sends independent requests. Those for one group wait together, and may share a command. */
  static List<CompletableFuture<KvAnswer>> sendAll(
      Permit permit, List<? extends KvRequest> requests, CallOptions options) {
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    Map<BitSet, Part> open = new LinkedHashMap<>();
    for (KvRequest request : requests) {
      Demand demand = demandOf(permit, List.of(request));
      Part part =
          open.computeIfAbsent(
              demand.groups(), groups -> new Part(permit.admission.queue().bulkUnits(groups)));
      answers.add(part.add(request, answers.size(), demand.units()));
      if (part.units >= part.maxUnits) {
        open.remove(demand.groups());
        part.send(permit, options);
      }
    }
    open.values().forEach(part -> part.send(permit, options));
    return answers;
  }

  private static final class Part {
    private final List<KvRequest> requests = new ArrayList<>();
    private final List<CompletableFuture<KvAnswer>> answers = new ArrayList<>();

    /** The requests' positions in their batch, from which their sequence numbers follow. */
    private final List<Integer> positions = new ArrayList<>();

    /** Completes the requests that met a dead group, whose errors {@link QueuedCall} paces. */
    private final Queue<Runnable> heldErrors = new ConcurrentLinkedQueue<>();

    private final int maxUnits;
    private int units;

    Part(int maxUnits) {
      this.maxUnits = maxUnits;
    }

    CompletableFuture<KvAnswer> add(KvRequest request, int position, int requestUnits) {
      positions.add(position);
      units += requestUnits;
      requests.add(request);
      answers.add(new CompletableFuture<>());
      return answers.getLast();
    }

    void send(Permit permit, CallOptions options) {
      Demand demand = demandOf(permit, requests);
      var _ =
          QueuedCall.runOnce(permit, demand, options, left -> execute(permit, left))
              .whenComplete((refusal, failure) -> {
                heldErrors.forEach(Runnable::run);
                for (CompletableFuture<KvAnswer> answer : answers) {
                  var _ =
                      failure == null
                          ? answer.complete(refusal)
                          : answer.completeExceptionally(failure);
                }
              });
    }

    private void passOn(KvAnswer answer, CompletableFuture<KvAnswer> to) {
      if (QueuedCall.isOutage(answer)) {
        heldErrors.add(() -> to.complete(answer));
      } else {
        to.complete(answer);
      }
    }

    /** Passes on each request's answer, and then returns a failed one, or else the first. */
    private CompletableFuture<KvAnswer> execute(Permit permit, CallOptions options) {
      KvService service = permit.admission.service;
      List<CompletableFuture<KvAnswer>> sent =
          options.identity() == null
              ? service.executeAll(requests, options)
              : IntStream.range(0, requests.size())
                  .mapToObj(i ->
                      service.execute(requests.get(i), options.withSeqOffset(positions.get(i))))
                  .toList();
      CompletableFuture<?>[] passedOn = new CompletableFuture<?>[sent.size()];
      for (int i = 0; i < passedOn.length; i++) {
        CompletableFuture<KvAnswer> to = answers.get(i);
        passedOn[i] = sent.get(i).thenAccept(answer -> passOn(answer, to));
      }
      return CompletableFuture.allOf(passedOn)
          .thenApply(_ ->
              sent.stream()
                  .map(CompletableFuture::join)
                  .filter(KvAnswer.Failed.class::isInstance)
                  .findFirst()
                  .orElseGet(sent.getFirst()::join));
    }
  }

  private static Demand demandOf(Permit permit, List<KvRequest> requests) {
    var slots = permit.admission.service.slots();
    BitSet groups = new BitSet();
    int keys = 0;
    long bytes = 0;
    boolean writes = false;
    for (KvRequest request : requests) {
      writes |= request.isWrite();
      if (request instanceof KvRequest.SingleKey single) {
        groups.set(slots.groupOf(Slots.of(single.key())));
        keys++;
        bytes += single.valueBytes();
      } else if (request instanceof KvRequest.Txn txn) {
        for (Command op : txn.ops()) {
          groups.set(slots.groupOf(Slots.of(CommandOperation.of(op).key(op))));
        }
        keys += txn.ops().size();
        bytes += txn.bytes();
      }
    }
    return Demand.of(groups, Demand.isBulk(keys, bytes / requests.size()), writes, keys, bytes);
  }
}
