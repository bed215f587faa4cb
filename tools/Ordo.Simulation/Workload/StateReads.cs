using System.Collections;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One kind of read.</summary>
/// <param name="Name">The type and the method that it calls.</param>
/// <param name="Run">
/// Reads with random arguments, and returns the result as text. Equal states give equal texts.
/// </param>
internal sealed record StateReadOperation(string Name, Func<OrdoState, SeededRandom, string> Run);

/// <summary>Every way of reading the state, aimed at the names of the <see cref="CommandGenerator"/>.</summary>
internal static class StateReads
{
    private const int MaxListedNames = 100;

    /// <summary>A new read needs one entry here. A test fails while a public method of a table is missing.</summary>
    public static IReadOnlyList<StateReadOperation> All { get; } =
    [
        new("SequenceTable.List", (state, _) =>
            JoinWithCommas(state.Sequences.List(CommandGenerator.GeneratedNamePrefix, MaxListedNames))
        ),
        new("SequenceTable.ListActiveRestoreFences", (state, _) =>
            JoinWithCommas(state.Sequences.ListActiveRestoreFences())
        ),
        new("SequenceTable.TryGet", (state, random) =>
            $"{state.Sequences.TryGet(PickSequenceName(state, random), out var info)} {info}"
        ),
        new("SequenceTable.TryGetIdempotencyKeyInfo", (state, random) =>
            $"{state.Sequences.TryGetIdempotencyKeyInfo(PickSequenceName(state, random), PickIdempotencyKey(random), state.ClusterTimeMs, out var key)} {key}"
        ),
        new("RegisterTable.DescribeRegister", DescribeRegisterAsText),
        new("RegisterTable.ReadPage", ReadRegisterPageAsText),
        new("TopicTable.List", (state, _) => JoinWithCommas(state.Topics.List("", MaxListedNames).Select(FormatTopic))),
        new("TopicTable.Find", (state, random) => FormatTopic(state.Topics.Find(PickTopicName(random)))),
        new("TopicTable.BindCursorToTopicId", (state, random) =>
            $"{state.Topics.BindCursorToTopicId(PickTopicName(random), new TopicCursor(0, 1))}"
        ),
        new("TopicTable.ReadPage", ReadTopicPageAsText),
        new("TopicTable.FindCheckpoint", FindCheckpointAsText),
        new("SessionTable.PrecheckRequest", (state, random) =>
            $"{state.Sessions.PrecheckRequest(PickSessionRequestId(state, random))}"
        ),
        new("OrdoState.TryFindStoredResult", FindStoredResultAsText),
        new("AccessTable.Users", (state, _) =>
            JoinWithCommas(
                state.AccessControl.Users.Select(user =>
                    $"{user.Name} {user.Id} {user.TokenId} {JoinWithCommas(user.Rules)}"
                )
            )
        ),
        new("AccessTable.IsAllowed", (state, random) =>
            JoinWithCommas(
                state.AccessControl.Users.Select(user =>
                    state.AccessControl.IsAllowed(user.TokenPrincipal, Permission.Write, PickTopicName(random))
                )
            )
        ),
        new("QuotaTable.GetUsage", (state, _) => FormatAllQuotas(state, state.Quotas.GetUsage, state.Quotas.GetUsage)),
        new("QuotaTable.GetLimit", (state, _) => FormatAllQuotas(state, state.Quotas.GetLimit, state.Quotas.GetLimit)),
        new("QuotaTable.GetFractionUsed", (state, _) =>
            JoinWithCommas(Enum.GetValues<QuotaResource>().Select(state.Quotas.GetFractionUsed))
        ),
        new("Counts", (state, _) =>
            $"{state.Sequences.Count} {state.Registers.RetainedNumberCount} {state.IdempotencyKeyCount} {state.Topics.Count} {state.Topics.TotalSizeBytes} {state.Sessions.Count} {state.Sessions.StoredResponseCount}"
        ),
    ];

    public static StateReadOperation PickRandom(SeededRandom random) => All[random.Next(All.Count)];

    private static string FormatAllQuotas(
        OrdoState state,
        Func<QuotaResource, QuotaUsage> getForCluster,
        Func<QuotaResource, AccessUser, QuotaUsage> getForUser
    ) =>
        JoinWithCommas(
            Enum.GetValues<QuotaResource>()
                .SelectMany(resource =>
                    state.AccessControl.Users.Select(user => getForUser(resource, user)).Append(getForCluster(resource))
                )
        );

    private static string DescribeRegisterAsText(OrdoState state, SeededRandom random) =>
        state.Registers.DescribeRegister(PickSequenceName(state, random)) is { } register
            ? $"{register.PeriodRule} {JoinWithCommas(register.Formats)} {JoinWithCommas(register.Periods)}"
            : "";

    private static string ReadRegisterPageAsText(OrdoState state, SeededRandom random)
    {
        var query = new RegisterQuery(FormattedNumberOrId: random.NextBool(0.2) ? $"{random.Next(5)}" : "");
        var limit = random.NextBool(0.5) ? 5 : 100;
        var (status, page) = state.Registers.ReadPage(
            PickSequenceName(state, random),
            query,
            default,
            state.Position,
            limit
        );
        return $"{status} {page?.NextCursor} {JoinWithCommas(page?.Numbers)}";
    }

    private static string ReadTopicPageAsText(OrdoState state, SeededRandom random)
    {
        var page = state.Topics.ReadPage(PickTopicName(random), new TopicCursor(0, random.Next(4)));
        var messages = page?.Messages.Select(message =>
            (message.Offset, message.IsSkippedByReplicas, message.Data.Length)
        );
        return $"{page?.Kind} {page?.NextCursor} {JoinWithCommas(messages)}";
    }

    private static string FindCheckpointAsText(OrdoState state, SeededRandom random)
    {
        var checkpoint = state.Topics.FindCheckpoint(PickTopicName(random));
        return $"{checkpoint?.LastCoveredOffset} {JoinWithCommas(checkpoint?.Parts.Select(part => part.Length))}";
    }

    private static string FindStoredResultAsText(OrdoState state, SeededRandom random)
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

    private static string PickSequenceName(OrdoState state, SeededRandom random)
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

    /// <summary>The ID of a session is the position at which it was opened, so a recent position may be one.</summary>
    private static SessionRequestId PickSessionRequestId(OrdoState state, SeededRandom random) =>
        new(
            (ulong)Math.Max(1, (long)state.Position - random.Next(50)),
            RequestNumber: 1,
            LowestPendingRequestNumber: 1
        );

    private static string FormatTopic(TopicDescription? topic) =>
        $"{topic} {JoinWithCommas(topic?.NextOffsetByConsumer)}";

    private static string JoinWithCommas(IEnumerable? values) => string.Join(", ", values?.Cast<object>() ?? []);
}
