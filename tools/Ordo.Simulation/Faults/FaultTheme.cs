using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// What the faults of a seed are mostly about, so that rare schedules come in few seeds. Most mix in all other kinds.
/// </summary>
internal sealed record FaultTheme(string Name, params IReadOnlyList<string> FaultKindNames)
{
    private static readonly FaultTheme[] AllThemes =
    [
        new("all"),
        new(
            "elections",
            "new leaders crash",
            "new leaders crash",
            "crash after a vote",
            "crash after a vote",
            "leader power loss",
            "bad network"
        )
        {
            StressesElections = true,
            ElectionTimeoutOverride = TimeSpan.FromMilliseconds(80),
        },
        new(
            "disks",
            "power loss before a flush",
            "power loss during disk I/O",
            "cluster power loss",
            "failing flush",
            "failing write",
            "full disk",
            "slow disk",
            "hanging disk",
            "hanging disk of a new leader"
        ),
        new(
            "stale-leaders",
            "leader paused",
            "leader cut off",
            "leader outbound cut",
            "leader inbound cut",
            "clock drift",
            "connections reset"
        ),
        new(
            "lagging-followers",
            "partition",
            "leader cut off",
            "leader outbound cut",
            "leader power loss",
            "member power loss",
            "member paused",
            "slow disk",
            "full disk",
            "full disk",
            "crash after snapshot install",
            "crash after snapshot install"
        )
        {
            StressesSnapshots = true,
        },
        new(
            "restarts",
            "leader killed",
            "member killed",
            "cluster power loss",
            "graceful stop",
            "directory emptied",
            "directory rolled back",
            "directory rolled back",
            "power loss during disk I/O"
        ),
    ];

    /// <summary>
    /// Whether entries travel one by one, and pre-vote is often off, so that candidates of one term meet.
    /// </summary>
    public bool StressesElections { get; init; }

    /// <summary>
    /// Whether snapshots come so often that whoever is away for a second needs one, also a leader that was cut off and,
    /// often without a quorum check, goes on to fill its log.
    /// </summary>
    public bool StressesSnapshots { get; init; }

    /// <summary>Whether other kinds come, too.</summary>
    public bool IncludesOtherFaultKinds { get; init; } = true;

    /// <summary>The shortest election time-out, if the theme wants one.</summary>
    public TimeSpan? ElectionTimeoutOverride { get; init; }

    /// <summary>How many members, if the theme wants a number.</summary>
    public int? RequiredMemberCount => FaultKindNames.Count == 0 ? null : 3;

    /// <summary>The names of all themes.</summary>
    public static IEnumerable<string> AllThemeNames => AllThemes.Select(theme => theme.Name);

    /// <summary>The theme of a name.</summary>
    public static FaultTheme FromName(string name) => AllThemes.Single(theme => theme.Name == name);

    /// <summary>Draws the theme of a seed.</summary>
    public static FaultTheme PickRandom(SeededRandom random) =>
        AllThemes[random.NextBool(0.3) ? 0 : random.Next(AllThemes.Length)];

    /// <summary>Draws the kind of one fault.</summary>
    public FaultKind PickFaultKind(SeededRandom random) =>
        FaultKindNames.Count > 0 && (!IncludesOtherFaultKinds || random.NextBool(0.7))
            ? FaultKind.FromName(FaultKindNames[random.Next(FaultKindNames.Count)])
            : FaultKind.RandomlyScheduledKinds[random.Next(FaultKind.RandomlyScheduledKinds.Count)];
}
