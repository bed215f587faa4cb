using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// One run: a cluster of the product's members over simulated network, disks and clocks, with clients, faults and
/// checkers. Everything happens on one thread and follows from the seed and the code.
/// </summary>
internal sealed partial class World
{
    /// <summary>What every seed reaches before its clients stop.</summary>
    public const int LeastOperations = 2000;

    private static readonly Instant FaultsFrom = new(1_500_000);
    private static readonly Instant FaultsUntil = new(50_000_000);
    private static readonly Instant HangsFrom = new(52_000_000);
    private static readonly Instant LoadUntil = new(58_000_000);
    private static readonly Instant Shortest = new(60_000_000);
    private static readonly TimeSpan RestLimit = TimeSpan.FromSeconds(40);

    private readonly ulong _seed;
    private readonly TextWriter? _traceSink;
    private readonly SeededRandom _random;
    private readonly List<Client> _clients = [];
    private readonly List<Action> _atTheEnd = [];
    private long _attempts;

    public World(ulong seed, string? theme = null, TextWriter? trace = null)
        : this(seed, SeedProfile.Draw(RandomFor(seed, "profile"), theme), trace) { }

    /// <param name="carrier">
    /// Connects a member that has read its directory to what orders in the place of the members.
    /// </param>
    /// <param name="restored">What the cluster starts with, if it is restored from a backup.</param>
    public World(
        ulong seed,
        SeedProfile profile,
        TextWriter? trace = null,
        Func<MemberProcess, Recovered, ICarrier>? carrier = null,
        RestoredStart? restored = null
    )
    {
        Carrier = carrier;
        _seed = seed;
        _traceSink = trace;
        _random = RandomFor("world");
        Trace = new Trace(trace, Events);
        Profile = profile;
        Members = [.. Enumerable.Range(1, Profile.Members).Select(number => new MemberId(number))];
        Checks = new Checks(Members, keepLog: carrier is null, restored);
        Watch = new Watch(this);
        Network = new Network(this, Members);
        Hosts = [.. Members.Select(member => new Host(this, member))];
        Faults = new FaultPlan(this);
        MemberFaults = new MemberFaults(this);
        var first = _random.Below(Hosts.Count);
        UnreliableClocks =
        [
            .. Enumerable.Range(first, (Hosts.Count - 1) / 2).Select(place => Hosts[place % Hosts.Count]),
        ];
        foreach (var host in UnreliableClocks.Where(_ => _random.Chance(0.5)))
        {
            host.Clock.WallOffsetMs = ClockFaults.WrongBy(_random, alone: false);
        }
    }

    public EventQueue Events { get; } = new();

    public Trace Trace { get; }

    public Counters Counters { get; } = new();

    public SeedProfile Profile { get; }

    public IReadOnlyList<MemberId> Members { get; }

    public IReadOnlyList<Host> Hosts { get; }

    /// <summary>A minority whose wall clocks may show anything, from the start on.</summary>
    public IReadOnlyList<Host> UnreliableClocks { get; }

    public Network Network { get; }

    /// <summary>What orders in the place of the members; null when they do that themselves.</summary>
    public Func<MemberProcess, Recovered, ICarrier>? Carrier { get; }

    public FaultPlan Faults { get; }

    public MemberFaults MemberFaults { get; }

    public Checks Checks { get; }

    public Watch Watch { get; }

    /// <summary>When a client last got the result of a command.</summary>
    public Instant LastAnswer { get; set; }

    /// <summary>From here on no client begins anything new.</summary>
    public Instant ClosingAt { get; private set; } = Instant.Forever;

    /// <summary>The host of a member.</summary>
    public Host Host(MemberId member) => Hosts[member.Value - 1];

    /// <summary>Random numbers of one part of the world: more draws elsewhere change nothing here.</summary>
    public SeededRandom RandomFor(string part) => RandomFor(_seed, part);

    /// <summary>The way between a client and a member, one direction.</summary>
    public TimeSpan ClientDelay() => _random.Between(TimeSpan.FromMicroseconds(20), TimeSpan.FromMicroseconds(300));

    /// <summary>A number for the next attempt of a client.</summary>
    public long NextAttempt() => ++_attempts;

    /// <summary>An id that nothing else has, of version 4 as all that are drawn (RFC 9562, §5.4).</summary>
    public Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        BitConverter.TryWriteBytes(bytes, _random.NextBits());
        BitConverter.TryWriteBytes(bytes[8..], _random.NextBits());
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0F) | 0x40), (byte)((bytes[8] & 0x3F) | 0x80));
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>Something to check when all is over.</summary>
    public void AtTheEnd(Action check) => _atTheEnd.Add(check);

    /// <summary>Runs to the end.</summary>
    /// <exception cref="Violation">A promise is broken.</exception>
    public void Run()
    {
        Trace.Line($"seed {_seed} {Profile}");
        FormCluster();
        StartClients();
        var numbers = new NumbersStayUnique();
        var generator = new CommandGenerator(RandomFor("generated commands"), numbers);
        if (Profile.HasRandomClients)
        {
            StartRandomClients(generator, numbers);
        }

        Faults.Schedule(FaultsFrom, FaultsUntil);
        if (Carrier is null && RandomFor("members").Chance(0.4))
        {
            MemberFaults.Schedule(FaultsFrom, FaultsUntil);
        }

        RunUntil(FaultsUntil);
        Trace.Line($"QUIET: all faults end");
        Faults.EndAll();
        Checks.Age.CalmFrom(Events.Now + TimeSpan.FromSeconds(2));
        RunUntil(HangsFrom);
        if (WaitForMembers())
        {
            HangOneDisk();
        }

        ReachLeastOperations();
        ClosingAt = Events.Now;
        ComeToRest();
        RunUntil(Shortest);
        _atTheEnd.ForEach(check => check());
        ReadTopics();
        ReadRegisters();
        Checks.Once.Finish();
        Checks.Age.Finish();
        if (Profile.HasRandomClients)
        {
            RunRestores(generator, numbers);
        }
    }

    /// <summary>Lets the members meet, and starts them.</summary>
    public void FormCluster()
    {
        if (Carrier is null && !Profile.FormsByMeeting && !Profile.FormsByName)
        {
            foreach (var identity in Formation.FormAtOnce(NewGuid(), Members, NewGuid))
            {
                MemberProcess.Keep(Host(identity.Member).Disk, identity);
            }
        }

        foreach (var host in Profile.HasTopics && Profile.BeginsOld && !Profile.FormsByName ? Hosts : [])
        {
            host.Install(FeatureLevel.First);
            Events.After(_random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)), () =>
                host.Install(FeatureLevel.Known)
            );
        }

        foreach (var host in Hosts)
        {
            var late = Profile.FormsByName && host == Hosts[^1] && Members.Count > 1 ? 20_000 : 200;
            host.StartAfter(_random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(late)));
        }
    }

    /// <summary>Lets all clients begin.</summary>
    public void StartClients()
    {
        for (var number = 1; number <= Profile.Clients; number++)
        {
            Client client = (number % 4) switch
            {
                0 => new PlainClient(this, number),
                1 => new KeyedClient(this, number),
                2 => new SessionClient(this, number),
                _ => new Reader(this, number),
            };
            _clients.Add(client);
        }

        if (Profile.HasTopics)
        {
            var next = Profile.Clients + 1;
            _clients.AddRange([
                new NamedReader(this, next, Client.News),
                new NamedReader(this, next + 1, Client.Brief),
                new Replica(this, next + 2),
                new Replica(this, next + 3),
            ]);
        }

        if (RandomFor("documents").Chance(0.4))
        {
            _clients.AddRange(Enumerable.Range(101, 3).Select(number => new DocumentClient(this, number)));
        }

        _clients.ForEach(client => client.Start());
    }

    /// <summary>Lets everything happen that is due before an instant.</summary>
    public void RunUntil(Instant instant)
    {
        while (Events.RunNext(instant)) { }
    }

    /// <summary>Waits until every replaced member has caught up and votes, while the clients continue.</summary>
    /// <remarks>
    /// One profile cannot guarantee this. If each message carries one entry and the network reorders messages, a
    /// follower rejects almost the whole pipeline, and may gain entries more slowly than the clients add them. That
    /// member must still catch up after the clients have stopped, which <see cref="ComeToRest"/> checks.
    /// </remarks>
    /// <returns>Whether all members vote.</returns>
    private bool WaitForMembers()
    {
        var limit = Events.Now + RestLimit;
        while (MemberFaults.UnderWay > 0 && Events.Now < limit)
        {
            RunUntil(Events.Now + TimeSpan.FromMilliseconds(100));
        }

        var mayBeSlowerThanClients = Profile is { MaxAppendBytes: 1, Network.KeepsOrder: false };
        if (MemberFaults.UnderWay > 0 && !mayBeSlowerThanClients)
        {
            throw new Violation(
                nameof(Liveness),
                "long after the last fault a member that was replaced does not vote yet"
            );
        }

        return MemberFaults.UnderWay == 0;
    }

    /// <summary>
    /// Nothing is wrong but one disk, that of a leader or of the next one, which hangs: the others are a sound
    /// majority, and go on.
    /// </summary>
    private void HangOneDisk()
    {
        var until = Events.Now + (LoadUntil - HangsFrom);
        if (Members.Count < 3)
        {
            RunUntil(until);
            return;
        }

        var kind = FaultKind.Named(_random.Chance(0.5) ? "hanging disk" : "hanging disk of a new leader");
        var stage = new Stage(this, _random, kind);
        var end = kind.Begin(stage);
        if (!Hosts.Any(host => host.DiskHangs))
        {
            stage.Leader?.Serving!.HandOver();
        }

        RunUntil(until);
        Liveness.During(kind.Name, Events.Now - LastAnswer, Profile.ElectionTimeout);
        end?.Invoke();
    }

    private void ReachLeastOperations()
    {
        var limit = Events.Now + (10 * RestLimit);
        while (Counters.Operations < LeastOperations)
        {
            if (Events.Now >= limit)
            {
                throw new Violation(
                    nameof(Liveness),
                    $"long after the last fault only {Counters.Operations} requests have ended"
                );
            }

            RunUntil(Events.Now + TimeSpan.FromSeconds(1));
        }
    }

    private void ComeToRest()
    {
        var limit = Events.Now + RestLimit;
        while (Events.Now < limit && !Checks.Liveness.IsReached(Unfinished(), Applied()))
        {
            RunUntil(Events.Now + TimeSpan.FromMilliseconds(100));
        }

        Checks.Liveness.Overdue(Unfinished(), Applied());
    }

    /// <summary>Each member has every message that is kept, up to the last one.</summary>
    private void ReadTopics()
    {
        foreach (var topics in Hosts.Select(host => host.Serving!.Member!.State.Topics))
        {
            foreach (
                var topic in topics
                    .List(after: "", limit: 100)
                    .Where(topic => !topic.Name.StartsWith(CommandGenerator.Prefix, StringComparison.Ordinal))
            )
            {
                var place = new TopicPlace(topic.Id, topic.First);
                while (topics.Read(topic.Name, place) is { } page)
                {
                    Checks.Pages.Seen(place, page);
                    place = page.Next;
                }

                Checks.Pages.Ended(place);
            }
        }
    }

    private void ReadRegisters()
    {
        foreach (
            var state in Hosts
                .Select(host => host.Serving!.Member!.State)
                .Where(state => state.Registers.Describe(DocumentClient.Invoices) is not null)
        )
        {
            Checks.Numbers.Finish(
                state
                    .Registers.Read(DocumentClient.Invoices, new RegisterQuery(), default, state.Position, int.MaxValue)
                    .Page!.Numbers
            );
        }
    }

    private static SeededRandom RandomFor(ulong seed, string part) =>
        new(Hash64.Of(Encoding.UTF8.GetBytes(part), seed));

    private int Unfinished() => _clients.Count(client => !client.IsDone) + MemberFaults.UnderWay;

    private List<Raft.LogIndex?> Applied() => [.. Hosts.Select(host => host.Serving?.Member?.AppliedIndex)];
}
