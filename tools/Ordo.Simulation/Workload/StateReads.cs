using System.Collections;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One kind of read.</summary>
/// <param name="Name">The type and the method that it calls.</param>
/// <param name="Run">
/// Reads with random arguments, and returns the result as text. Equal states give equal texts.
/// </param>
internal sealed record StateReadOperation(string Name, Func<IStateView, SeededRandom, string> Run);

/// <summary>
/// Lists every kind of read of the state machine. The reads use the sequence and topic names that
/// <see cref="CommandGenerator"/> uses, so that they find data.
/// </summary>
internal static class StateReads
{
    private const int MaxListedNames = 100;

    private static readonly StateReadOperation[] GeneralReads =
    [
        new("ISequencesView.List", (state, _) =>
            JoinWithCommas(state.Sequences.List(CommandGenerator.GeneratedNamePrefix, MaxListedNames))
        ),
        new("ISequencesView.EnumerateAfter", (state, _) =>
            JoinWithCommas(state.Sequences.EnumerateAfter("").Take(MaxListedNames))
        ),
        new("ISequencesView.EnumerateDeletedNames", (state, _) =>
            JoinWithCommas(state.Sequences.EnumerateDeletedNames().Take(MaxListedNames))
        ),
        new("ISequencesView.FindLastIdOfDeleted", (state, random) =>
            $"{state.Sequences.FindLastIdOfDeleted(PickSequenceName(state, random))}"
        ),
        new("ISequencesView.FindDeleted", (state, random) =>
            $"{state.Sequences.FindDeleted(PickSequenceName(state, random))}"
        ),
        new("ISequencesView.FindLastUseMs", (state, random) =>
            $"{state.Sequences.FindLastUseMs(PickSequenceName(state, random))}"
        ),
        new("IRegistersView.FindClosedPeriodsToRaise", ReadClosedPeriodsToRaise),
        new("IRegistersView.EnumerateCounters", (state, random) =>
            JoinWithCommas(state.Registers.EnumerateCounters(PickSequenceName(state, random)).Take(MaxListedNames))
        ),
        new("Suspension", (state, _) => $"{state.Sequences.SuspendedCount} {state.Sequences.BackupTimeMs}"),
        new("ISequencesView.TryGet", (state, random) =>
            $"{state.Sequences.TryGet(PickSequenceName(state, random), out var info)} {info}"
        ),
        new("ISequencesView.TryGetIdempotencyKeyInfo", (state, random) =>
            $"{state.Sequences.TryGetIdempotencyKeyInfo(PickSequenceName(state, random), PickIdempotencyKey(random), state.ClusterTimeMs, out var key)} {key}"
        ),
        new("IRegistersView.DescribeRegister", DescribeRegisterAsText),
        new("IRegistersView.Summarize", (state, random) =>
            $"{state.Registers.Summarize(PickSequenceName(state, random))}"
        ),
        new("IAuditView.FindHistoryStartMs", (state, _) => $"{state.Audit.FindHistoryStartMs(state.ClusterTimeMs)}"),
        new("IRegistersView.FindRegisterWithMostSeries", (state, _) =>
            $"{state.Registers.FindRegisterWithMostSeries()}"
        ),
        new("IRegistersView.Preview", PreviewAsText),
        new("IRegistersView.ReadPage", ReadRegisterPageAsText),
        new("ITopicsView.List", (state, _) => JoinWithCommas(state.Topics.List("", MaxListedNames))),
        new("ITopicsView.EnumerateAfter", (state, _) =>
            JoinWithCommas(state.Topics.EnumerateAfter("").Take(MaxListedNames))
        ),
        new("ITopicsView.Contains", (state, random) => $"{state.Topics.Contains(PickTopicName(random))}"),
        new("ITopicsView.Find", (state, random) => $"{state.Topics.Find(PickTopicName(random))}"),
        new("ITopicsView.BindCursorToTopicId", (state, random) =>
            $"{state.Topics.BindCursorToTopicId(PickTopicName(random), new TopicCursor(0, 1))}"
        ),
        new("ITopicsView.Resolve", (state, random) =>
            $"{state.Topics.Resolve(PickTopicName(random), new TopicStart.Since(state.ClusterTimeMs - 1000))}"
        ),
        new("ITopicsView.ReadPage", ReadTopicPageAsText),
        new("ITopicsView.NextExpiryAtMs", (state, _) => $"{state.Topics.NextExpiryAtMs}"),
        new("IConsumersView.EnumerateAll", (state, _) => JoinWithCommas(state.Consumers.EnumerateAll())),
        new("IConsumersView.EnumerateAfter", (state, random) =>
            JoinWithCommas(state.Consumers.EnumerateAfter(PickTopicName(random), after: ""))
        ),
        new("IConsumersView.Find", (state, random) => $"{state.Consumers.Find(PickTopicName(random), "consumer")}"),
        new("IConsumersView.Fetch", (state, random) =>
            JoinWithCommas(state.Consumers.Fetch(PickTopicName(random), "consumer")?.SelectDeliveries(5).Deliveries)
        ),
        new("ISessionsView.PrecheckRequest", (state, random) =>
            $"{state.Sessions.PrecheckRequest(PickSessionRequestId(state, random))}"
        ),
        new("IStateView.TryFindStoredResult", FindStoredResultAsText),
        new("IAccessView.Users", (state, _) =>
            JoinWithCommas(
                state.AccessControl.Users.Select(user =>
                    $"{user.Name} {user.Id} {user.TokenId} {JoinWithCommas(user.Rules)}"
                )
            )
        ),
        new("IAccessView.IsAllowed", (state, random) =>
            JoinWithCommas(
                state.AccessControl.Users.Select(user =>
                    state.AccessControl.IsAllowed(user.TokenPrincipal, Permission.Write, PickTopicName(random))
                )
            )
        ),
        new("IQuotasView.GetUsage", (state, _) => FormatForEachResource(state.Quotas.GetUsage)),
        new("IQuotasView.GetUsage", (state, _) => FormatForEachUserAndResource(state, state.Quotas.GetUsage)),
        new("IQuotasView.GetTotalUsage", (state, _) => FormatForEachUser(state, state.Quotas.GetTotalUsage)),
        new("IQuotasView.GetMaxCount", (state, _) => FormatForEachResource(state.Quotas.GetMaxCount)),
        new("Budgets", (state, _) => $"{state.Quotas.Memory} {state.Quotas.Disk}"),
        new("ICounterView.Value", (state, _) => $"{state.GetView<ICounterView>().Value}"),
        new("Counts", (state, _) =>
            $"{state.Sequences.Count} {state.HistoryCounts} {state.NextKeyExpiryAtMs} "
            + $"{state.Topics.Count} {state.Topics.TotalSizeBytes} {state.Sessions.Count} "
            + $"{state.Sessions.StoredResponseCount} {state.Sequences.IsAutoCreateEnabled}"
        ),
    ];

    /// <summary>The reads that find data only in runs with lock clients.</summary>
    private static readonly StateReadOperation[] LockReads =
    [
        new("ILeasesView.EnumerateAfter", (state, _) => JoinWithCommas(state.Leases.EnumerateAfter(0))),
        new("ILeasesView.Find", (state, _) =>
            JoinWithCommas(state.Leases.EnumerateAfter(0).Select(lease => state.Leases.Find(lease.Id)))
        ),
        new("ILocksView.EnumerateAfter", (state, _) =>
            JoinWithCommas(state.Locks.EnumerateAfter("").Select(FormatLock))
        ),
        new("ILocksView.Find", (state, _) =>
            JoinWithCommas(LockWorkload.Locks.Select(item => FormatLock(state.Locks.Find(item.Name))))
        ),
        new("ILocksView.NextSweepAtMs", (state, _) => $"{state.Locks.NextSweepAtMs}"),
        new("ILocksView.FindClaim", (state, _) => JoinWithCommas(LockWorkload.ListHolders(state))),
        new("ILeasesView.EstimateWorkToEnd", (state, _) =>
            JoinWithCommas(state.Leases.EnumerateAfter(0).Select(lease => state.Leases.EstimateWorkToEnd(lease.Id)))
        ),
        new("ILocksView.CountClaims", (state, _) =>
            JoinWithCommas(state.Leases.EnumerateAfter(0).Select(lease => state.Locks.CountClaims(lease.Id)))
        ),
        new("ILockFenceView.IsHeld", (state, _) =>
            JoinWithCommas(
                LockWorkload
                    .ListHolders(state)
                    .Select(holder => new CommandFence(holder.LockName, holder.Token))
                    .Select(state.GetView<ILockFenceView>().IsHeld)
            )
        ),
    ];

    /// <summary>The reads that explain numbers and changes.</summary>
    private static readonly StateReadOperation[] AuditReads = [new("ISequencesView.PreviewAdvance", (state, random) =>
        {
            var name = PickSequenceName(state, random);
            return $"{state.Sequences.PreviewAdvance(name, state.Registers.Summarize(name)?.LastNumber + "9")}";
        }), new("IRegistersView.PreviewResume", (state, random) =>
        {
            var name = PickSequenceName(state, random) + (random.NextBool(0.3) ? "-missing" : "");
            var used = new ResumeEvidence.UsedNumbers([state.Registers.Summarize(name)?.LastNumber + "9", "A/7"]);
            var creation = new CreateRegisterCommand(name, "{series}/{id}", new PeriodRule(PeriodKind.None));
            var preview = state.Registers.PreviewResume(new(name, used), creation, earlierSeries: []);
            return $"{preview.Rejection} {JoinWithCommas(preview.Counters)} {JoinWithCommas(preview.RejectedNumbers)}";
        }), new("IRegistersView.DescribePeriod", (state, random) =>
        {
            var name = PickSequenceName(state, random);
            var period = state.Registers.DescribeRegister(name)?.Periods is [.., var newest] ? newest.Name : "all";
            return state.Registers.DescribePeriod(name, period).Report is { } report
                ? $"{report with { Counters = [] }} {JoinWithCommas(report.Counters)}"
                : "";
        }), new("IRegistersView.ReadPage", (state, random) =>
        {
            var name = PickSequenceName(state, random);
            var query = new RegisterQuery { OnlyExceptions = true, IsDescending = random.NextBool(0.5) };
            return JoinWithCommas(state.Registers.ReadPage(name, query, default, state.Position, 10).Page?.Numbers);
        }), new("IAuditView.ReadPage", (state, random) =>
        {
            var name = random.NextBool(0.5) ? PickSequenceName(state, random) : "";
            var query = new AuditQuery(name, IsDescending: random.NextBool(0.5));
            var page = state.Audit.ReadPage(Principal.System, query, limit: 10);
            return JoinWithCommas(page?.Records.Select(record => $"{record} {JoinWithCommas(record.Details)}"));
        })];

    /// <summary>
    /// All kinds of reads. Add an entry for each new public method of the state's read-only interfaces, such as
    /// <see cref="IStateView"/>. A test fails if an entry is missing.
    /// </summary>
    public static IReadOnlyList<StateReadOperation> All { get; } = [.. GeneralReads, .. LockReads, .. AuditReads];

    /// <summary>Picks a read of the data that generated commands create.</summary>
    public static StateReadOperation PickRandom(SeededRandom random) => GeneralReads[random.Next(GeneralReads.Length)];

    private static string FormatForEachResource<T>(Func<QuotaResource, T> read) =>
        JoinWithCommas(Enum.GetValues<QuotaResource>().Select(read));

    /// <summary>Reads a value for each user, and for the clients of a cluster without users.</summary>
    private static string FormatForEachUser<T>(IStateView state, Func<AccessUser?, T> read) =>
        JoinWithCommas(state.AccessControl.Users.Append(null).Select(read));

    private static string FormatForEachUserAndResource<T>(IStateView state, Func<QuotaResource, AccessUser?, T> read) =>
        FormatForEachUser(state, user => FormatForEachResource(resource => read(resource, user)));

    private static string DescribeRegisterAsText(IStateView state, SeededRandom random) =>
        state.Registers.DescribeRegister(PickSequenceName(state, random)) is { } register
            ? $"{register.PeriodRule} {register.LastTrimmedNumber} {JoinWithCommas(register.Formats)} "
                + JoinWithCommas(register.Periods)
            : "";

    private static string PreviewAsText(IStateView state, SeededRandom random)
    {
        var name = PickSequenceName(state, random);
        var period = state.Registers.DescribeRegister(name)?.Periods is [.., var newest] ? newest : null;
        var date = PeriodRule.TryParseDate(period?.Name, out var day) ? day : PeriodRule.MinDocumentDate;
        return $"{state.Registers.Preview(name, date, period?.Series ?? "")}";
    }

    private static string ReadRegisterPageAsText(IStateView state, SeededRandom random)
    {
        var name = PickSequenceName(state, random);
        var number = random.NextBool(0.2) ? state.Registers.Summarize(name)?.LastNumber : null;
        var query = new RegisterQuery(FormattedNumber: number ?? "")
        {
            IsDescending = random.NextBool(0.5),
            IsVoid = random.NextBool(0.2) ? true : null,
        };
        var limit = random.NextBool(0.5) ? 5 : 100;
        var (status, page) = state.Registers.ReadPage(name, query, default, state.Position, limit);
        return $"{status} {page?.NextCursor} {JoinWithCommas(page?.Numbers)}";
    }

    private static string ReadTopicPageAsText(IStateView state, SeededRandom random)
    {
        var page = state.Topics.ReadPage(PickTopicName(random), new TopicCursor(0, random.Next(4)));
        var messages = page?.Messages.Select(message => (message.Offset, message.Data.Length));
        return $"{page?.Kind} {page?.NextCursor} {JoinWithCommas(messages)}";
    }

    private static string FindStoredResultAsText(IStateView state, SeededRandom random)
    {
        var (name, key) = (PickSequenceName(state, random), PickIdempotencyKey(random));
        Command command = random.Next(3) switch
        {
            0 => new NextIdsCommand(name, IdempotencyKey: key),
            1 => new IssueNumbersCommand(name, PeriodRule.MinDocumentDate, IdempotencyKey: key),
            _ => new PublishCommand(PickTopicName(random), [new MessageContent(new byte[1])], IdempotencyKey: key),
        };
        return $"{state.TryFindStoredResult(PickSessionRequestId(state, random), command, Principal.System, out var result)} {result}";
    }

    private static string ReadClosedPeriodsToRaise(IStateView state, SeededRandom random)
    {
        var name = PickSequenceName(state, random);
        var number = state.Registers.Summarize(name)?.LastNumber + "9";
        return JoinWithCommas(state.Registers.FindClosedPeriodsToRaise(name, [number]));
    }

    private static string PickSequenceName(IStateView state, SeededRandom random)
    {
        var sequences = state
            .Sequences.List(CommandGenerator.GeneratedNamePrefix, MaxListedNames)
            .TakeWhile(sequence =>
                sequence.Name.StartsWith(CommandGenerator.GeneratedNamePrefix, StringComparison.Ordinal)
            )
            .ToList();
        return sequences.Count == 0 ? "missing" : sequences[random.Next(sequences.Count)].Name;
    }

    private static string PickTopicName(SeededRandom random) => CommandGenerator.PickTopicName(random);

    private static string PickIdempotencyKey(SeededRandom random) => CommandGenerator.PickIdempotencyKey(random);

    /// <summary>
    /// Picks a session request ID that may exist. If the cluster's fifth command opens a session, the session gets ID
    /// 5. A value near the count of executed commands is therefore a good guess.
    /// </summary>
    private static SessionRequestId PickSessionRequestId(IStateView state, SeededRandom random) =>
        new(
            (ulong)Math.Max(1, (long)state.Position - random.Next(50)),
            RequestNumber: 1,
            LowestPendingRequestNumber: 1
        );

    private static string FormatLock(LockDescription? description) =>
        $"{description?.RevokedHolderCount} {JoinWithCommas(description?.Holders.Concat(description.Waiters))}";

    private static string JoinWithCommas(IEnumerable? values) => string.Join(", ", values?.Cast<object>() ?? []);
}
