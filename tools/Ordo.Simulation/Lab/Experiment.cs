using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A fault that somebody injects, or ends, and when.</summary>
/// <param name="What">In the words of <see cref="ManualFaults"/>, such as <c>kill-2</c>.</param>
internal readonly record struct ManualFault(Instant At, string What);

/// <summary>
/// A world that somebody watches, and whose faults are injected by hand. The seed, the number of members and the list
/// of these faults say everything that happens in it: any moment can be seen again.
/// </summary>
internal sealed class Experiment
{
    /// <summary>One alone has nobody to agree with, and more do not fit on a page.</summary>
    public const int LeastMembers = 3;

    /// <summary>See <see cref="LeastMembers"/>.</summary>
    public const int MostMembers = 7;

    private Queue<(Instant At, Action Act)> _expected = [];

    /// <param name="seed">Says what nobody else decides: delays, who votes first, what clients ask for.</param>
    /// <param name="members"><see cref="LeastMembers"/> to <see cref="MostMembers"/>.</param>
    /// <param name="faults">See <see cref="Expect"/>.</param>
    /// <exception cref="FormatException">One of the faults cannot be done in this world.</exception>
    public Experiment(ulong seed, int members, params IReadOnlyList<ManualFault> faults)
    {
        if (members is < LeastMembers or > MostMembers)
        {
            throw new FormatException(
                $"{members} members are too few or too many: {LeastMembers} to {MostMembers} can be looked at."
            );
        }

        World = new World(seed, ProfileOf(members));
        foreach (var host in World.Hosts)
        {
            host.Clock.WallOffsetMs = 0; // Clocks are wrong when somebody sets them wrong.
        }

        Expect(faults);
        World.FormCluster();
        World.StartClients();
    }

    public World World { get; }

    /// <summary>The promise that was broken. From then on nothing happens any more.</summary>
    public Violation? Broken { get; private set; }

    /// <summary>Injects a fault now.</summary>
    /// <exception cref="FormatException">There is none of that name in this world.</exception>
    public void Inject(string what) => Guard(ManualFaults.Read(World, what));

    /// <summary>
    /// Says which faults are still to come, in place of what was said before. They happen when their time comes, those
    /// of one instant in the order of the list; those of the past are left out.
    /// </summary>
    /// <exception cref="FormatException">One of them cannot be done in this world.</exception>
    public void Expect(IEnumerable<ManualFault> faults) =>
        _expected = new(
            faults
                .Where(fault => fault.At >= World.Events.Now)
                .OrderBy(fault => fault.At.Microseconds)
                .Select(fault => (fault.At, ManualFaults.Read(World, fault.What)))
        );

    /// <summary>Lets everything happen that is due before an instant.</summary>
    public void RunUntil(Instant instant) =>
        Guard(() =>
        {
            while (_expected.TryPeek(out var fault) && fault.At < instant)
            {
                World.RunUntil(fault.At);
                _expected.Dequeue().Act();
            }

            World.RunUntil(instant);
        });

    private void Guard(Action what) => Broken ??= Violation.In(what);

    /// <summary>
    /// Members in neighbouring cities, so that messages can be seen on their way, with 50 requests a second. Snapshots
    /// come often.
    /// </summary>
    private static SeedProfile ProfileOf(int members) =>
        new()
        {
            Members = members,
            FormsByMeeting = false,
            FormsByName = false,
            SegmentBytes = 64 * 1024,
            SnapshotEveryBytes = 12_000,
            KeepEntries = 50,
            MaxAppendBytes = 20_000,
            ElectionTimeout = TimeSpan.FromMilliseconds(300),
            PreVote = true,
            CheckQuorum = true,
            ConflictHints = true,
            ClosedLinkFastPath = true,
            Network = new NetworkProfile(
                TimeSpan.FromMilliseconds(8),
                TimeSpan.FromMilliseconds(14),
                SlowChance: 0,
                LossChance: 0,
                TwiceChance: 0,
                KeepsOrder: true
            ),
            Flush = (TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(5)),
            Clients = 12,
            ThinkTime = TimeSpan.FromMilliseconds(780),
            MaxPendingCommands = 16_384,
            MaxDeliveredEntries = 4096,
            HasTopics = true,
            BeginsOld = false,
            TopicRoom = Quotas.Default.TopicBytes,
            Theme = FaultTheme.Named("anything"),
        };
}
