using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// A set of fault kinds that a run injects more often than others. This makes rare combinations of faults occur after
/// fewer runs. Most themes also inject the other kinds occasionally.
/// </summary>
internal sealed record FaultTheme(string Name, params IReadOnlyList<string> FaultKindNames)
{
    private static readonly FaultTheme[] RandomlyPickedThemes =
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
            "crash during snapshot transfer",
            "crash during snapshot transfer",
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

    /// <summary>The theme "locks" runs only on request, because runs of any theme can have lock clients.</summary>
    private static readonly FaultTheme[] AllThemes =
    [
        .. RandomlyPickedThemes,
        new(
            "locks",
            "leader killed",
            "leader paused",
            "leader cut off",
            "clock drift",
            "wall clock jump",
            "slow disk",
            "full disk",
            "bad network"
        )
        {
            StressesLocks = true,
        },
    ];

    /// <summary>
    /// Whether the run uses settings that stress elections. Leaders then send one entry per message. Pre-vote is often
    /// off, so several candidates compete in the same term.
    /// </summary>
    public bool StressesElections { get; init; }

    /// <summary>
    /// Whether members take snapshots very often. After one second of downtime, a member then needs the leader's
    /// snapshot to catch up. Such runs also often disable CheckQuorum, so an isolated leader keeps appending to its
    /// log.
    /// </summary>
    public bool StressesSnapshots { get; init; }

    /// <summary>Whether every run has lock clients and restores backups.</summary>
    public bool StressesLocks { get; init; }

    public bool IncludesOtherFaultKinds { get; init; } = true;

    /// <summary>The minimum election timeout, or null for a random one.</summary>
    public TimeSpan? ElectionTimeoutOverride { get; init; }

    /// <summary>The number of members, or null for a random number.</summary>
    public int? RequiredMemberCount => FaultKindNames.Count == 0 ? null : 3;

    public static IEnumerable<string> AllThemeNames => AllThemes.Select(theme => theme.Name);

    public static FaultTheme FromName(string name) => AllThemes.Single(theme => theme.Name == name);

    public static FaultTheme PickRandom(SeededRandom random) =>
        RandomlyPickedThemes[random.NextBool(0.3) ? 0 : random.Next(RandomlyPickedThemes.Length)];

    public FaultKind PickFaultKind(SeededRandom random) =>
        FaultKindNames.Count > 0 && (!IncludesOtherFaultKinds || random.NextBool(0.7))
            ? FaultKind.FromName(FaultKindNames[random.Next(FaultKindNames.Count)])
            : FaultKind.RandomlyScheduledKinds[random.Next(FaultKind.RandomlyScheduledKinds.Count)];
}
