using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>What a restored cluster starts with.</summary>
/// <param name="Roster">Its first configuration, in which only member 1 votes.</param>
/// <param name="State">Its first state.</param>
internal sealed record RestoredStart(Roster Roster, Backup State);

// The generated workload, and the clusters that are restored from its backups.
internal sealed partial class World
{
    private const int RandomClients = 2;
    private const int MaxRestores = 2;

    private static readonly Instant RestoredFaultsUntil = new(10_000_000);

    /// <summary>
    /// Faults that leave every directory in place. At first, a restored cluster has its data in only one.
    /// </summary>
    private static readonly FaultTheme RestoredTheme = new(
        "restored",
        "leader killed",
        "member without power",
        "all without power",
        "power lost within disk work",
        "graceful stop",
        "member paused",
        "partition"
    )
    {
        IsMixed = false,
    };

    /// <summary>The backups that clients have taken.</summary>
    public List<Backup> Backups { get; } = [];

    /// <summary>
    /// Raised for every command that takes effect, here or in a cluster that is restored from this one.
    /// </summary>
    public Action<Execution>? OnExecuted { get; set; }

    private void StartRandomClients(CommandGenerator generator, NumbersStayUnique numbers)
    {
        Checks.WatchGeneratedCommands(numbers, RandomFor("snapshot checker"), OnExecuted);
        for (var number = 201; number < 201 + RandomClients; number++)
        {
            _clients.Add(new RandomClient(this, number, generator));
            _clients[^1].Start();
        }
    }

    /// <summary>
    /// Loses the whole cluster and restores a backup, and then does the same to the restored cluster.
    /// </summary>
    private void RunRestores(CommandGenerator generator, NumbersStayUnique numbers)
    {
        var random = RandomFor("restores");
        var lost = this;
        for (var restore = 1; restore <= MaxRestores; restore++)
        {
            var backup =
                lost.Backups.Count > 0 && random.Chance(0.8)
                    ? lost.Backups[random.Below(lost.Backups.Count)]
                    : new Backup(lost.Hosts[0].Serving!.Member!.State);
            var state = backup.Load();
            Trace.Line($"RESTORE {restore} from the backup at position {state.Position}");
            numbers.OnRestore(state);
            var others = Members.Skip(1).Select(member => member.Value);
            var now = DateTimeOffset.FromUnixTimeMilliseconds(state.TimeMs);
            var roster = RestoredCluster.Begin(state, Members[0], others, isSecure: false, [], now, newGuid: NewGuid);
            var profile = Profile with { Theme = RestoredTheme, FormsByMeeting = false, FormsByName = false };
            var start = new RestoredStart(roster, new Backup(state));
            var restored = new World(random.NextBits(), profile, _traceSink, restored: start)
            {
                OnExecuted = OnExecuted,
            };
            if (Violation.In(() => restored.RunRestored(start, generator, numbers)) is { } violation)
            {
                throw new Violation(violation.Checker, $"after restore {restore}: {violation.Description}", violation);
            }

            Counters.Restores++;
            Counters.RequestsFenced += restored.Counters.RequestsFenced;
            lost = restored;
        }
    }

    /// <summary>Runs a restored cluster, whose other members join with empty directories while faults strike.</summary>
    private void RunRestored(RestoredStart start, CommandGenerator generator, NumbersStayUnique numbers)
    {
        var first = Hosts[0];
        var identity = RestoredCluster.WriteStorage(
            first.Disk,
            first.Id,
            start.Roster,
            start.State.Load(),
            Profile.WalOptions(),
            (uint)_random.NextBits()
        );
        MemberProcess.Keep(first.Disk, identity);
        foreach (var host in Hosts)
        {
            if (host != first)
            {
                host.LoseDisk();
            }

            host.StartAfter(_random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        }

        StartRandomClients(generator, numbers);
        Faults.Schedule(FaultsFrom, RestoredFaultsUntil);
        RunUntil(RestoredFaultsUntil);
        Faults.EndAll();
        RunUntil(RestoredFaultsUntil + TimeSpan.FromSeconds(10));
        ClosingAt = Events.Now;
        ComeToRest();
    }
}
