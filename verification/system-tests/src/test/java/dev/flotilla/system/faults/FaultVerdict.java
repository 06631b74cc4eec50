package dev.flotilla.system.faults;

/**
 * The result of one injected fault: a row of the results table.
 *
 * @param gapMillis the longest time without a success in the faulted group, during the fault
 * @param othersGapMillis the longest such time in the other groups, or 0 if there are none
 * @param recoveryMillis the time from healing until every group has had a success
 * @param shown the evidence that the fault took effect
 * @param verdict "ok", "skipped: ..." or a description of the failure
 */
record FaultVerdict(
    String fault,
    int ok,
    int refused,
    int open,
    long gapMillis,
    long othersGapMillis,
    long recoveryMillis,
    int acked,
    int lost,
    int doubled,
    String shown,
    String verdict) {

  static FaultVerdict skipped(String fault, String why) {
    return new FaultVerdict(fault, 0, 0, 0, 0, 0, 0, 0, 0, 0, "", "skipped: " + why);
  }

  static FaultVerdict broken(String fault, HistoryClients.Totals totals, Throwable why) {
    String message = String.valueOf(why.getMessage()).strip();
    return new FaultVerdict(
        fault,
        totals.ok(),
        totals.refused(),
        totals.open(),
        0,
        0,
        0,
        0,
        0,
        0,
        "",
        "FAILED: " + message.lines().findFirst().orElse(why.toString()));
  }

  boolean isOk() {
    return verdict.equals("ok");
  }

  boolean isSkipped() {
    return verdict.startsWith("skipped");
  }
}
