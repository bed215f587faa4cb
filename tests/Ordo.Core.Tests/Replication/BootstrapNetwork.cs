using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Replication.Tests;

/// <summary>
/// Machines that exchange handshakes as members do. A machine's address is its member number, and a cluster has a
/// leader whenever a quorum of its voters can reach each other.
/// </summary>
internal sealed class BootstrapNetwork
{
    private readonly Dictionary<int, Machine> _running = [];

    /// <summary>Runs one step of a connection attempt, and returns the next step or null after the last.</summary>
    public delegate DialStep? DialStep();

    public long UnixMs { get; set; } = 1_800_000_000_000;

    /// <summary>The addresses on one side of a partition. Empty if there is none.</summary>
    public HashSet<int> Isolated { get; } = [];

    public bool IsSecure { get; init; }

    public Machine this[int address] => _running[address];

    public IReadOnlyList<Machine> Running => [.. _running.Values.OrderBy(machine => machine.Address)];

    public static MemberId[] Ids(IEnumerable<int> numbers) => [.. numbers.Select(number => new MemberId(number))];

    /// <summary>Starts a machine with an empty data directory, in place of whatever ran at its address.</summary>
    public Machine StartEmpty(int address, IEnumerable<int> configured, string name = "", bool bootstrap = true)
    {
        var machine = new Machine(address, Ids(configured), name, bootstrap);
        return Start(machine, new DirectoryIdentity(new MemberId(address), Guid.NewGuid(), Roster: null));
    }

    /// <summary>Starts a machine from the stored form of a data directory.</summary>
    public Machine Start(Machine machine, DirectoryIdentity identity)
    {
        var stored = new ByteWriter();
        RosterCodec.Write(stored, identity);
        machine.Formation = new Formation(
            machine.Configured,
            RosterCodec.TryRead(stored.Written)!,
            machine.Bootstrap,
            Guid.NewGuid(),
            IsSecure,
            machine.Name,
            listens: true
        );
        _running[machine.Address] = machine;
        OpenLog(machine);
        return machine;
    }

    public Machine Restart(Machine machine) => Start(machine, machine.Formation.Identity);

    public Machine Stop(int address)
    {
        _running.Remove(address, out var machine);
        return machine!;
    }

    /// <summary>Bootstraps the members 1 to <paramref name="original"/>, and then adds members one by one.</summary>
    public Roster Grow(int original, int size, string name = "")
    {
        var first = Enumerable.Range(1, original).ToList();
        first.ForEach(address => StartEmpty(address, first, name));
        Settle();
        var roster = this[1].Formation.Identity.Roster!;
        for (var address = original + 1; address <= size; address++)
        {
            var mark = StartEmpty(address, Enumerable.Range(1, size), name).Formation.Identity.Mark;
            roster = roster.With(new Seat(new MemberId(address, (int)roster.Version + 1), mark));
            this[1].Formation.Follow(roster);
            Settle();
        }

        Assert.All(Running, machine => Assert.Equal(roster, machine.Formation.Identity.Roster));
        UnixMs += 60_000;
        return roster;
    }

    /// <summary>Lets all machines dial, ends their discovery periods, and runs several more rounds.</summary>
    public void Settle()
    {
        DialAll();
        foreach (var machine in Running)
        {
            EndListening(machine);
        }

        for (var round = 0; round < 4; round++)
        {
            DialAll();
        }
    }

    public void DialAll()
    {
        foreach (var machine in Running)
        {
            foreach (var peer in machine.Peers)
            {
                Dial(machine, peer);
            }
        }
    }

    public void EndListening(Machine machine)
    {
        machine.Formation.EndListening();
        OpenLog(machine);
    }

    /// <summary>Runs a whole connection attempt, with nothing else happening in between.</summary>
    public void Dial(Machine dialer, MemberId peer)
    {
        var step = BeginDial(dialer, peer);
        while (step is not null)
        {
            step = step();
        }
    }

    /// <summary>Starts a connection attempt. Its result and handshakes arrive when the caller runs the steps.</summary>
    public DialStep? BeginDial(Machine dialer, MemberId peer)
    {
        if (!_running.TryGetValue(peer.Value, out var listener) || !CanReach(dialer, listener))
        {
            return () =>
            {
                dialer.Formation.OnDialFailed(peer, isReachable: false);
                OpenLog(dialer);
                return null;
            };
        }

        var request = HelloOf(dialer, peer);
        return () =>
        {
            var rejection = Receive(listener, request);
            var response = HelloOf(listener, request.From) with { IsResponse = true };
            return () =>
            {
                if (Receive(dialer, response) is null && rejection is null)
                {
                    listener.Notes = listener.Notes.With(request.From, dialer.Formation.Identity.Starts[^1]);
                }

                return null;
            };
        };
    }

    public Hello HelloOf(Machine machine, MemberId peer)
    {
        UpdateStatus(machine);
        return machine.Formation.HelloTo(peer, machine.IsOpen ? machine.Notes.Of(peer) : null) with
        {
            IsAuthenticated = IsSecure,
        };
    }

    public Refusal? Receive(Machine machine, Hello hello)
    {
        UpdateStatus(machine);
        var rejection = machine.Formation.Take(hello);
        if (hello.IsOldCopy)
        {
            machine.Notes = machine.Notes.Without(hello.From);
        }

        OpenLog(machine);
        return rejection;
    }

    /// <summary>Whether the machine is part of a quorum, and so issues numbers.</summary>
    public bool Serves(Machine machine)
    {
        if (machine.State != FormationState.Formed)
        {
            return false;
        }

        // The members of a named cluster that lost their data have their former marks, but nobody talks to them.
        var roster = machine.Formation.Identity.Roster!;
        var present = _running.Values.Count(other =>
            other.State == FormationState.Formed
            && CanReach(machine, other)
            && other.Formation.Identity.Roster!.Cluster == roster.Cluster
            && roster.Of(other.Formation.Identity.Mark) is { Votes: true }
            && !Forgot(machine, other)
            && !Forgot(other, machine)
        );
        return 2 * present > roster.Membership.Voters.Count;
    }

    private static bool Forgot(Machine machine, Machine witness) =>
        witness.Notes.Of(new MemberId(machine.Address)) is { Record: > 0 } remembered
        && !machine.Formation.Identity.Starts.Contains(remembered);

    private bool CanReach(Machine one, Machine other) =>
        Isolated.Contains(one.Address) == Isolated.Contains(other.Address);

    private void UpdateStatus(Machine machine)
    {
        var hasLeader = Serves(machine);
        machine.HasLogEntries |= hasLeader;
        var notes = machine.IsOpen ? machine.Notes : null;
        machine.Formation.Status = new LocalStatus(UnixMs, hasLeader, notes, IsLogEmpty: !machine.HasLogEntries);
    }

    private void OpenLog(Machine machine)
    {
        if (machine.State == FormationState.Formed && !machine.IsOpen)
        {
            UnixMs++;
            UpdateStatus(machine);
            var identity = machine.Formation.Identity;
            var boot = Incarnation.FirstBoot(identity.Id) + (ulong)UnixMs;
            var start = new Incarnation(boot, Record: (ulong)identity.Starts.Count + 1);
            machine.Formation.Opened(machine.Formation.IdentityFor(start));
        }
    }

    /// <summary>A machine with its command line and its data directory.</summary>
    internal sealed class Machine(int address, MemberId[] configured, string name = "", bool bootstrap = false)
    {
        public int Address => address;
        public MemberId[] Configured => configured;
        public string Name => name;
        public bool Bootstrap => bootstrap;
        public Formation Formation { get; set; } = null!;
        public MemberNotes Notes { get; set; } = MemberNotes.None;
        public bool HasLogEntries { get; set; }
        public FormationState State => Formation.State;
        public bool IsOpen => Formation.FlushedRecord > 0;

        /// <summary>The members that this machine dials.</summary>
        public List<MemberId> Peers =>
            [
                .. (Formation.Identity.Roster?.Seats.Select(seat => seat.Id) ?? configured).Where(member =>
                    member.Value != address
                ),
            ];
    }
}
