using static Ordo.FaultInjector.Tests.Histories;

namespace Ordo.FaultInjector.Tests;

/// <summary>Each case is a wrong history, and a correct history that differs from it in one observation.</summary>
public sealed class CheckerTests
{
    private const string Change = "sequence.advance reason-1";

    private static readonly Attempt First = Wrote("a", 1, start: 1, end: 2);
    private static readonly Attempt Second = Wrote("b", 2, start: 3, end: 4);
    private static readonly ClusterIdReport Created = new(1, "host1", ClusterNumber: 1, Guid.NewGuid());
    private static readonly LockHold Hold = new("holder", Token: 7, Start: 1, End: 2);

    private static readonly Dictionary<string, Case> Cases = new()
    {
        ["stale read"] = new("linearizability", [First], Wrong: Read(0, 3, 4), Correct: Read(0, 1.5, 4)),
        ["read of a future write"] = new("linearizability", [First], Read(1, 0, 0.5), Read(1, 0, 1.5)),
        ["reads go back"] = new("linearizability", [Unknown("a", 0), Read(1, 1, 2)], Read(0, 3, 4), Read(1, 3, 4)),
        ["later write gets a lower value"] = new("linearizability", [Second], Wrote("a", 1, 5, 6), First),
        ["retry reveals that a failed attempt took effect"] = new(
            "linearizability",
            [Second, Wrote("a", 1, 5, 6)],
            Failed("a", 0),
            Unknown("a", 0)
        ),
        ["value issued twice"] = new("no-duplicate", [First], Wrote("b", 1, 3, 4), Wrote("a", 1, 3, 4)),
        ["value zero issued"] = new("no-duplicate", [], Wrote("a", 0, 1, 2), First),
        ["value skipped"] = new("no-gap", [First], Wrote("b", 3, 3, 4), Second),
        ["failed write consumed a value"] = new("no-gap", [Second], Failed("a", 0), Unknown("a", 0)),
        ["unknown write started too late"] = new("no-gap", [Second], Unknown("a", 5), Unknown("a", 3.5)),
        ["lost attempt and its retry both took effect"] = new("no-gap", [Second], Unknown("b", 0), Unknown("a", 0)),
        ["retry returns another value"] = new("exactly-once", [First], Wrote("a", 2, 3, 4), Wrote("a", 1, 3, 4)),
        ["every call had its own request"] = new("merging", [Sent(6)], Sent(7), Sent(5)),
        ["driver saw no request"] = new("merging", [], Sent(0), Sent(1)),
        ["only another kind was merged"] = new("merging", [Sent(6)], Sent(1, BurstKind.Messages), Sent(1)),
        ["only another client merged"] = new("merging", [Sent(6)], Sent(1) with { Client = "other" }, Sent(1)),
        ["older members excuse only groups"] = new(
            "merging",
            [new TimelineEvent(Maintenance.UpgradeEvent, "3 members", Start: 1, End: 2)],
            Sent(6, BurstKind.PlainIds),
            Sent(6, BurstKind.KeyedIds)
        ),
        ["consumer disagrees with writers"] = new("one-order", [First, Second], Log("b", "a"), Log("a", "b")),
        ["consumers disagree"] = new(
            "one-order",
            [Unknown("a", 0), Unknown("b", 0), Log("a")],
            Log("b"),
            Log("a", "b")
        ),
        ["message stored twice"] = new("one-order", [First], Log("a", "a"), Log("a")),
        ["failed message delivered"] = new("one-order", [Log("a")], Failed("a", 0), Unknown("a", 0)),
        ["message skipped"] = new(
            "one-order",
            [First, Second],
            Log() with
            {
                Deliveries = [new(2, "b")],
            },
            Log("a", "b")
        ),
        ["last message missing"] = new("one-order", [First, Second], Log("a"), Log("a") with { CompleteAsOf = 3 }),
        ["node has the data of another version"] = new(
            "one-order",
            [First, Second],
            ReadNode(2, "a"),
            ReadNode(2, "b")
        ),
        ["two holders"] = new(
            "mutual-exclusion",
            [Hold],
            new LockHold("other", 8, 1.5, 3),
            new LockHold("other", 8, 2.5, 3)
        ),
        ["token repeats"] = new(
            "mutual-exclusion",
            [Hold],
            new LockHold("other", 7, 3, 4),
            new LockHold("other", 8, 3, 4)
        ),
        ["job runs twice"] = new(
            "job-runs-once",
            [new JobRun("a", "job", 1)],
            new JobRun("b", "job", 2),
            new JobRun("b", "job", 7)
        ),
        ["old token after a new write"] = new(
            "fencing",
            [First with { Token = 7 }],
            Second with
            {
                Token = 6,
            },
            Second with
            {
                Token = 7,
            }
        ),
        ["old token after a new grant"] = new(
            "fencing",
            [Hold, First],
            Second with
            {
                Token = 3,
            },
            Second with
            {
                Token = 3,
                Start = 0,
            }
        ),
        ["delayed write with an old token"] = new(
            "fencing",
            [First with { Token = 7 }, Log("a", "b")],
            Unknown("b", 0) with
            {
                Token = 6,
            },
            Unknown("b", 0) with
            {
                Token = 7,
            }
        ),
        ["watch misses a change"] = new("watches", [First, Second], Watch(20), Watch(20) with { After = 10 }),
        ["watch repeats a change"] = new("watches", [First, Second], Watch(10, 10, 20), Watch(10, 20)),
        ["one-time watch is silent"] = new(
            "watches",
            [],
            new OneTimeWatch(0, 1, 2, Fired: false),
            new OneTimeWatch(0, 1, 2, Fired: true)
        ),
        ["session sees an older version"] = new(
            "watches",
            [],
            new OneTimeWatch(0, 2, 1, Fired: false),
            new OneTimeWatch(0, 2, 2, Fired: false)
        ),
        ["revoked user is accepted"] = new(
            "revocation",
            [new AccessAttempt("eve", "read", Start: 2, Accepted: true)],
            new Revocation("eve", 1),
            new Revocation("eve", 3)
        ),
        ["cluster stays down"] = new(
            "recovery",
            [],
            new Recovery(0, 60, "No leader."),
            new Recovery(0, 1, Problem: null)
        ),
        ["member exits by itself"] = new(
            "no-crash",
            [],
            new Crash(1, "exit code 134"),
            new TimelineEvent("kill", "host1", 1, 2)
        ),
        ["two inits create two clusters"] = new(
            "one-cluster",
            [Created],
            new ClusterIdReport(2, "host2", 1, Guid.NewGuid()),
            new ClusterIdReport(2, "host2", 1, Created.ClusterId)
        ),
        ["new cluster reuses an ID"] = new(
            "one-cluster",
            [Created],
            new ClusterIdReport(2, "host1", 2, Created.ClusterId),
            new ClusterIdReport(2, "host1", 2, Guid.NewGuid())
        ),
        ["acknowledged change is lost"] = new("audit", [Advance(Outcome.Ok)], Audit(0, 0), Audit(1, 1)),
        ["change is recorded twice"] = new("audit", [Advance(Outcome.Ok)], Audit(2, 1), Audit(1, 1)),
        ["rejected change is recorded"] = new("audit", [Advance(Outcome.Failed)], Audit(1, 1), Audit(0, 0)),
        ["record lacks its effect"] = new("audit", [Advance(Outcome.Unknown)], Audit(1, 0), Audit(0, 0)),
        ["effect lacks its record"] = new("audit", [Advance(Outcome.Unknown)], Audit(0, 1), Audit(1, 1)),
        ["restore loses a change from before its backup"] = new(
            "audit",
            [Advance(Outcome.Ok), Audit(0, 0)],
            new RestoredBackup(BackupStart: 3, Time: 4),
            new RestoredBackup(BackupStart: 1, Time: 4)
        ),
        ["valid token is rejected"] = new(
            "error-codes",
            [],
            Failed("a", 0) with
            {
                ErrorCode = "Unauthenticated",
            },
            Failed("a", 0) with
            {
                ErrorCode = "Unavailable",
            }
        ),
    };

    public static TheoryData<string> CaseNames => new(Cases.Keys);

    [Theory]
    [MemberData(nameof(CaseNames))]
    public void Checker_reports_only_the_wrong_history(string name)
    {
        var (checker, common, wrong, correct) = Cases[name];

        var violations = Checker.CheckAll(CreateHistory([.. common, wrong]));

        Assert.Equal([checker], violations.Select(violation => violation.Checker).Distinct());
        Assert.Empty(Checker.CheckAll(CreateHistory([.. common, correct])));
    }

    [Fact]
    public void Every_checker_has_a_case() =>
        Assert.Empty(Checker.All.Select(checker => checker.Name).Except(Cases.Values.Select(entry => entry.Checker)));

    private static AdminAttempt Advance(Outcome outcome) => new(Change, outcome, End: 2);

    private static AuditListing Audit(int records, int effects) =>
        new(Start: 5, [.. Enumerable.Repeat(Change, records)], [.. Enumerable.Repeat(Change, effects)]);

    private static Burst Sent(int requestCount, BurstKind kind = BurstKind.KeyedIds) =>
        new("client", kind, CallCount: 6, requestCount);

    private static ConsumerLog Log(params string[] ids) =>
        new("consumer", CounterName, [.. ids.Select((id, index) => new Delivery(index + 1, id))], CompleteAsOf: 100);

    private static WatchLog Watch(params long[] positions) =>
        new("watcher", CounterName, After: 0, Through: 20, positions);

    private static Attempt ReadNode(long version, string data) =>
        Read(version, 5, 6) with
        {
            Reply = new Reply(version, WriteId: data),
        };

    private sealed record Case(string Checker, Observation[] Common, Observation Wrong, Observation Correct);
}
