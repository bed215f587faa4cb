using System.Collections;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One kind of read.</summary>
/// <param name="Name">The type and the method that it calls.</param>
/// <param name="Run">
/// Reads with random arguments, and returns the result as text. Equal states give equal texts.
/// </param>
internal sealed record StateRead(string Name, Func<OrdoState, SeededRandom, string> Run);

/// <summary>Every way of reading the state, aimed at the names of the <see cref="CommandGenerator"/>.</summary>
internal static class StateReads
{
    private const int MaxNames = 100;

    /// <summary>A new read needs one entry here. A test fails while a public method of a table is missing.</summary>
    public static IReadOnlyList<StateRead> All { get; } =
    [
        new("SequenceTable.List", (state, _) => Join(state.Sequences.List(CommandGenerator.Prefix, MaxNames))),
        new("SequenceTable.ListFences", (state, _) => Join(state.Sequences.ListFences())),
        new("SequenceTable.TryGet", (state, random) =>
            $"{state.Sequences.TryGet(Sequence(state, random), out var view)} {view}"
        ),
        new("SequenceTable.TryGetKey", (state, random) =>
            $"{state.Sequences.TryGetKey(Sequence(state, random), Key(random), state.TimeMs, out var key)} {key}"
        ),
        new("RegisterTable.Describe", DescribeRegister),
        new("RegisterTable.Read", ReadRegister),
        new("TopicTable.List", (state, _) => Join(state.Topics.List("", MaxNames).Select(Format))),
        new("TopicTable.Find", (state, random) => Format(state.Topics.Find(Topic(random)))),
        new("TopicTable.Bind", (state, random) => $"{state.Topics.Bind(Topic(random), new TopicPlace(0, 1))}"),
        new("TopicTable.Read", ReadTopic),
        new("TopicTable.FindCheckpoint", FindCheckpoint),
        new("SessionTable.WouldRefuse", (state, random) => $"{state.Sessions.WouldRefuse(Session(state, random))}"),
        new("OrdoState.TryFindAnswer", FindAnswer),
        new("AccessTable.Users", (state, _) =>
            Join(state.Access.Users.Select(user => $"{user.Name} {user.Id} {user.TokenId} {Join(user.Rules)}"))
        ),
        new("AccessTable.Allows", (state, random) =>
            Join(state.Access.Users.Select(user => state.Access.Allows(user.TokenPrincipal, Right.Take, Topic(random))))
        ),
        new("QuotaTable.UsageOf", (state, _) => ForEachQuota(state, state.Quotas.UsageOf, state.Quotas.UsageOf)),
        new("QuotaTable.LimitOf", (state, _) => ForEachQuota(state, state.Quotas.LimitOf, state.Quotas.LimitOf)),
        new("QuotaTable.FractionUsed", (state, _) =>
            Join(Enum.GetValues<Resource>().Select(state.Quotas.FractionUsed))
        ),
        new("Counts", (state, _) =>
            $"{state.Sequences.Count} {state.Registers.Count} {state.KeyCount} {state.Topics.Count} {state.Topics.Bytes} {state.Sessions.Count} {state.Sessions.AnswerCount}"
        ),
    ];

    public static StateRead Pick(SeededRandom random) => All[random.Below(All.Count)];

    private static string ForEachQuota(
        OrdoState state,
        Func<Resource, Usage> ofCluster,
        Func<Resource, AccessUser, Usage> ofUser
    ) =>
        Join(
            Enum.GetValues<Resource>()
                .SelectMany(resource =>
                    state.Access.Users.Select(user => ofUser(resource, user)).Append(ofCluster(resource))
                )
        );

    private static string DescribeRegister(OrdoState state, SeededRandom random) =>
        state.Registers.Describe(Sequence(state, random)) is { } register
            ? $"{register.Rule} {Join(register.Formats)} {Join(register.Periods)}"
            : "";

    private static string ReadRegister(OrdoState state, SeededRandom random)
    {
        var query = new RegisterQuery(Number: random.Chance(0.2) ? $"{random.Below(5)}" : "");
        var limit = random.Chance(0.5) ? 5 : 100;
        var (status, page) = state.Registers.Read(Sequence(state, random), query, default, state.Position, limit);
        return $"{status} {page?.Next} {Join(page?.Numbers)}";
    }

    private static string ReadTopic(OrdoState state, SeededRandom random)
    {
        var page = state.Topics.Read(Topic(random), new TopicPlace(0, random.Below(4)));
        var messages = page?.Messages.Select(message => (message.Offset, message.Skipped, message.Data.Length));
        return $"{page?.Kind} {page?.Next} {Join(messages)}";
    }

    private static string FindCheckpoint(OrdoState state, SeededRandom random)
    {
        var checkpoint = state.Topics.FindCheckpoint(Topic(random));
        return $"{checkpoint?.Offset} {Join(checkpoint?.Parts.Select(part => part.Length))}";
    }

    private static string FindAnswer(OrdoState state, SeededRandom random)
    {
        var (name, key) = (Sequence(state, random), Key(random));
        Command command = random.Below(3) switch
        {
            0 => new NextCommand(name, Key: key),
            1 => new IssueCommand(name, PeriodRule.FirstDate, Key: key),
            _ => new PublishCommand(Topic(random), [new MessageContent(new byte[1])], Key: key),
        };
        return $"{state.TryFindAnswer(Session(state, random), command, Principal.System, out var result)} {result}";
    }

    private static string Sequence(OrdoState state, SeededRandom random)
    {
        var sequences = state
            .Sequences.List(CommandGenerator.Prefix, MaxNames)
            .TakeWhile(sequence => sequence.Name.StartsWith(CommandGenerator.Prefix, StringComparison.Ordinal))
            .ToList();
        return sequences.Count == 0 ? "missing" : sequences[random.Below(sequences.Count)].Name;
    }

    private static string Topic(SeededRandom random) => CommandGenerator.TopicName(random);

    private static string Key(SeededRandom random) => CommandGenerator.Key(random);

    /// <summary>The ID of a session is the position at which it was opened, so a recent position may be one.</summary>
    private static SessionPlace Session(OrdoState state, SeededRandom random) =>
        new((ulong)Math.Max(1, (long)state.Position - random.Below(50)), Number: 1, LowestAwaited: 1);

    private static string Format(TopicView? topic) => $"{topic} {Join(topic?.Readers)}";

    private static string Join(IEnumerable? values) => string.Join(", ", values?.Cast<object>() ?? []);
}
