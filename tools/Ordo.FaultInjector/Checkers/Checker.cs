namespace Ordo.FaultInjector;

/// <summary>Checks one guarantee. <paramref name="FindViolations"/> returns a message for each violation.</summary>
internal sealed record Checker(string Name, Func<History, IEnumerable<string>> FindViolations)
{
    /// <summary>One defect often causes thousands of violations, and the first few are enough to find it.</summary>
    private const int MaxViolationsPerChecker = 5;

    public static IReadOnlyList<Checker> All { get; } =
    [
        new("linearizability", CounterCheckers.CheckRealTimeOrder),
        new("no-duplicate", CounterCheckers.CheckNoDuplicate),
        new("no-gap", CounterCheckers.CheckNoGap),
        new("exactly-once", CounterCheckers.CheckRetriesAgree),
        new("one-order", OrderChecker.Check),
        new("merging", MergingChecker.Check),
        new("mutual-exclusion", LockCheckers.CheckMutualExclusion),
        new("fencing", LockCheckers.CheckFencing),
        new("job-runs-once", LockCheckers.CheckJobsRunOnce),
        new("watches", WatchChecker.Check),
        new("revocation", ServiceCheckers.CheckRevocation),
        new("audit", AuditChecker.Check),
        new("one-cluster", ServiceCheckers.CheckOneCluster),
        new("recovery", ServiceCheckers.CheckRecovery),
        new("no-crash", ServiceCheckers.CheckNoCrash),
        new("error-codes", ServiceCheckers.CheckErrorCodes),
    ];

    public static List<Violation> CheckAll(History history) =>
        [
            .. from checker in All
            from message in checker.FindViolations(history).Take(MaxViolationsPerChecker)
            select new Violation(checker.Name, message),
        ];
}

internal sealed record Violation(string Checker, string Message);
