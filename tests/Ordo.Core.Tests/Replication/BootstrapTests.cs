using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>A bootstrap does not start a second cluster beside an existing one, or that cluster stops.</summary>
public sealed class BootstrapTests
{
    private readonly BootstrapNetwork _network = new();

    /// <summary>
    /// The original members of a grown cluster lose their data and start with their original command lines, with or
    /// without a partition. Handshakes, restarts and the ends of the discovery periods happen in random order.
    /// </summary>
    [Fact]
    public void Members_that_lost_their_data_never_keep_a_second_cluster_running()
    {
        foreach (var seed in TestSeed.Range(fixedCount: 300, variableCount: 20))
        {
            var random = new SeededRandom(seed);
            var network = new BootstrapNetwork { IsSecure = random.Chance(0.3) };
            var original = 1 + random.Below(3);
            var name = random.Chance(0.5) ? "orders" : "";
            network.Grow(original, size: original + 2 + random.Below(3), name);

            var addresses = Enumerable.Range(1, original).ToList();
            var survivors = network.Running.Skip(original).ToList();
            var wiped = addresses.ConvertAll(address => network.StartEmpty(address, addresses, name));
            var hadQuorum = survivors.All(network.Serves);
            var isPartitioned = random.Chance(0.6);
            network.Isolated.UnionWith(isPartitioned ? addresses : []);

            for (var step = 0; step < 100; step++)
            {
                TakeRandomStep(network, random);
                Assert.True(
                    isPartitioned || wiped.TrueForAll(machine => machine.Formation.Identity.Roster is null),
                    $"Seed {seed}: a member bootstrapped although its cluster could reach it."
                );
            }

            network.Isolated.Clear();
            network.Settle();
            Assert.False(wiped.Exists(network.Serves), $"Seed {seed}: the second cluster still serves.");
            Assert.True(
                survivors.TrueForAll(machine =>
                    machine.State == FormationState.Formed && network.Serves(machine) == hadQuorum
                ),
                $"Seed {seed}: the existing cluster was disturbed."
            );

            network.Isolated.UnionWith(addresses);
            wiped.ForEach(machine => network.Restart(machine));
            network.Settle();
            Assert.False(wiped.Exists(network.Serves), $"Seed {seed}: the second cluster serves after a restart.");
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    public void A_new_cluster_starts_only_after_every_member_has_listened(string name)
    {
        int[] all = [1, 2, 3];
        Array.ForEach(all, address => _network.StartEmpty(address, all, name));
        _network.EndListening(_network[1]);
        _network.EndListening(_network[2]);
        _network.DialAll();
        Assert.All(_network.Running, machine => Assert.Equal(FormationState.Forming, machine.State));

        _network.Settle();
        Assert.All(_network.Running, machine => Assert.True(_network.Serves(machine)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    public void A_cluster_that_lists_only_one_of_the_new_members_prevents_the_bootstrap(string name)
    {
        KeepOnly(_network.Grow(original: 1, size: 5), 3, 4, 5);
        int[] all = [1, 2, 3];
        Array.ForEach(all, address => _network.StartEmpty(address, all, name));
        _network.Settle();
        Assert.All(all, address => Assert.Null(_network[address].Formation.Identity.Roster));
    }

    [Fact]
    public void A_cluster_that_lists_only_one_of_the_new_members_stops_all_of_them_later()
    {
        KeepOnly(_network.Grow(original: 1, size: 5), 3, 4, 5);
        BootstrapInPartition([1, 2, 3]);
        _network.Settle();
        Assert.All(_network.Running.Take(3), machine => Assert.Equal(FormationState.Duplicate, machine.State));
        Assert.True(_network.Serves(_network[4]));
    }

    [Fact]
    public void A_cluster_that_lists_the_address_under_another_member_number_prevents_the_bootstrap()
    {
        _network.Grow(original: 3, size: 3);
        var hello = _network.HelloOf(_network[1], new MemberId(2));
        var empty = _network.StartEmpty(1, [1]);
        _network.Receive(empty, hello);
        _network.EndListening(empty);
        Assert.Null(empty.Formation.Identity.Roster);
    }

    [Fact]
    public void Members_that_are_meant_to_join_a_named_cluster_do_not_bootstrap_their_own()
    {
        _network.Grow(original: 1, size: 1, "orders");
        _network.StartEmpty(2, [1, 2, 3], "orders");
        _network.StartEmpty(3, [1, 2, 3], "orders");
        _network.Settle();
        Assert.All(_network.Running.Skip(1), machine => Assert.Equal(FormationState.NotFormed, machine.State));
    }

    [Fact]
    public void A_named_cluster_stops_when_a_member_that_it_never_saw_belongs_to_an_older_cluster()
    {
        _network.Grow(original: 1, size: 3, "orders");
        _network.Isolated.UnionWith([2, 3]);
        _network.StartEmpty(2, [1, 2, 3], "orders");
        _network.StartEmpty(3, [1, 2, 3], "orders");
        _network.Settle();
        Assert.True(_network.Serves(_network[2]));

        _network.Isolated.Clear();
        _network.Settle();
        Assert.Equal(
            [FormationState.Formed, FormationState.Duplicate, FormationState.Duplicate],
            _network.Running.Select(machine => machine.State)
        );
    }

    [Fact]
    public void A_member_joins_its_named_cluster_late_without_waiting_but_not_after_losing_its_data()
    {
        _network.StartEmpty(1, [1, 2, 3], "orders");
        _network.StartEmpty(2, [1, 2, 3], "orders");
        _network.Settle();
        _network.StartEmpty(3, [1, 2, 3], "orders");
        _network.DialAll();
        Assert.True(_network.Serves(_network[3]));

        _network.DialAll();
        _network.StartEmpty(3, [1, 2, 3], "orders");
        _network.Settle();
        Assert.Equal(FormationState.Emptied, _network[3].State);
    }

    [Fact]
    public void An_empty_directory_does_not_complete_the_quorum_of_a_named_cluster_that_has_been_in_use()
    {
        int[] all = [1, 2, 3];
        _network.StartEmpty(1, all, "orders");
        _network.StartEmpty(2, all, "orders");
        _network.Settle();

        // Member 3 joins through member 1 and gets only the start of the log. It never meets member 2.
        var outdated = _network.StartEmpty(3, all, "orders");
        _network.Dial(outdated, new MemberId(1));
        Assert.Equal(FormationState.Formed, outdated.State);
        outdated.HasLogEntries = true;

        var current = _network.Stop(1);
        var wiped = _network.StartEmpty(2, all, "orders");
        _network.Settle();
        Assert.False(_network.Serves(outdated));
        Assert.True(wiped.Formation.IsWaitingForLeader);

        _network.Restart(current);
        _network.Settle();
        Assert.True(_network.Serves(outdated));
        Assert.False(_network.Serves(wiped));
    }

    [Fact]
    public void A_named_cluster_waits_for_a_reachable_peer_whose_state_is_unknown()
    {
        _network.Grow(original: 3, size: 3, "orders");
        var readsItsLog = _network.HelloOf(_network.Stop(3), new MemberId(1)) with { Remembered = null };
        var first = _network.StartEmpty(1, [1, 2, 3], "orders");
        var second = _network.StartEmpty(2, [1, 2, 3], "orders");
        _network.EndListening(first);
        _network.EndListening(second);
        _network.Dial(second, new MemberId(1));
        Assert.Equal(FormationState.Forming, first.State); // Member 3 has not been dialed yet.

        _network.Receive(first, readsItsLog);
        first.Formation.OnDialFailed(new MemberId(3), isReachable: true);
        Assert.Equal(FormationState.Forming, first.State);

        first.Formation.OnDialFailed(new MemberId(3), isReachable: false);
        Assert.Equal(FormationState.Formed, first.State);
    }

    [Fact]
    public void Stopped_members_of_a_named_cluster_cannot_return_by_emptying_their_directories_again()
    {
        _network.Grow(original: 3, size: 3, "orders");
        BootstrapInPartition([1, 2], configured: [1, 2, 3], "orders");
        _network.Settle();
        Assert.All(_network.Running.Take(2), machine => Assert.Equal(FormationState.Duplicate, machine.State));

        _network.StartEmpty(1, [1, 2, 3], "orders");
        _network.StartEmpty(2, [1, 2, 3], "orders");
        _network.Settle();
        Assert.All(_network.Running.Take(2), machine => Assert.Equal(FormationState.Emptied, machine.State));
    }

    /// <summary>One member of the first quorum loses its data and bootstraps with the members that never ran.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Two_bootstraps_of_a_named_cluster_never_connect_and_the_newer_one_stops(int size)
    {
        var all = Enumerable.Range(1, size).ToArray();
        var (kept, others) = (all[..(size / 2)], all[(size / 2)..]);
        Array.ForEach([.. kept, others[0]], address => _network.StartEmpty(address, all, "orders"));
        _network.Settle();
        Assert.True(_network.Serves(_network[1]));
        BootstrapInPartition(others, all, "orders");

        var (older, newer) = (_network[1], _network[size]);
        Assert.NotNull(_network.Receive(older, _network.HelloOf(newer, new MemberId(1))));
        Assert.NotNull(_network.Receive(newer, _network.HelloOf(older, new MemberId(size))));
        _network.Settle();
        Assert.All(kept, address => Assert.Equal(FormationState.Formed, _network[address].State));
        Assert.All(others, address => Assert.Equal(FormationState.Duplicate, _network[address].State));
    }

    [Fact]
    public void A_named_cluster_that_no_peer_ever_joined_does_not_stop_the_one_that_serves()
    {
        int[] all = [1, 2, 3];
        var first = _network.StartEmpty(1, all, "orders");
        _network.EndListening(_network.StartEmpty(2, all, "orders"));
        _network.DialAll();
        _network.EndListening(first);
        Assert.Equal(FormationState.Formed, first.State);

        _network.Stop(1);
        _network.StartEmpty(3, all, "orders");
        _network.Settle();
        _network.Restart(first);
        _network.Settle();
        Assert.All(_network.Running.Skip(1), machine => Assert.True(_network.Serves(machine)));

        _network.StartEmpty(1, all, "orders");
        _network.Settle();
        Assert.True(_network.Serves(_network[1]));
    }

    [Fact]
    public void A_named_cluster_does_not_wait_for_a_first_member_that_may_not_bootstrap()
    {
        int[] all = [1, 2, 3];
        Array.ForEach(all, address => _network.StartEmpty(address, all, "orders", bootstrap: address > 1));
        _network.Settle();
        Assert.All(_network.Running.Skip(1), machine => Assert.True(_network.Serves(machine)));
    }

    [Fact]
    public void Members_of_a_named_cluster_that_start_in_any_order_create_one_cluster()
    {
        foreach (var seed in TestSeed.Range(fixedCount: 200, variableCount: 20))
        {
            var random = new SeededRandom(seed);
            var network = new BootstrapNetwork();
            var all = Enumerable.Range(1, 2 + random.Below(4)).ToList();
            foreach (var address in all.OrderBy(_ => random.NextBits()))
            {
                network.StartEmpty(address, all, "orders");
                for (var steps = random.Below(30); steps > 0; steps--)
                {
                    TakeRandomStep(network, random);
                }
            }

            network.Settle();
            Assert.True(network.Running.All(network.Serves), $"Seed {seed}: a member does not serve.");
        }
    }

    /// <summary>There is no discovery period, and handshakes and failed dials are reported after any delay.</summary>
    [Fact]
    public void Members_of_a_named_cluster_whose_handshakes_overlap_create_one_cluster()
    {
        foreach (var seed in TestSeed.Range(fixedCount: 500, variableCount: 50))
        {
            var random = new SeededRandom(seed);
            var network = new BootstrapNetwork();
            var attempts = new Dictionary<(int Dialer, MemberId Peer), BootstrapNetwork.DialStep?>();
            var all = Enumerable.Range(1, 3 + random.Below(3)).ToList();
            foreach (var address in all.OrderBy(_ => random.NextBits()))
            {
                network.EndListening(network.StartEmpty(address, all, "orders"));
                for (var steps = random.Below(address == all[^1] ? 100 : 30); steps > 0; steps--)
                {
                    var dialer = network.Running[random.Below(network.Running.Count)];
                    var peer = dialer.Peers[random.Below(dialer.Peers.Count)];
                    var next = attempts.GetValueOrDefault((dialer.Address, peer));
                    attempts[(dialer.Address, peer)] = next is null ? network.BeginDial(dialer, peer) : next();
                }
            }

            network.Settle();
            Assert.True(network.Running.All(network.Serves), $"Seed {seed}: a member does not serve.");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_replaced_member_joins_although_bootstrap_is_still_on(int original)
    {
        var roster = _network.Grow(original, size: 3, "orders");
        var awaited = roster.With(new Seat(new MemberId(1, Life: 9), Guid.Empty, Votes: false));
        var empty = _network.StartEmpty(1, Enumerable.Range(1, original), "orders");
        _network[2].Formation.Follow(awaited);
        _network.Settle();
        Assert.Equal(FormationState.NotFormed, empty.State);

        _network[2].Formation.Follow(awaited.With(awaited[1]! with { Mark = empty.Formation.Identity.Mark }));
        _network.Settle();
        Assert.Equal(FormationState.Formed, _network.Restart(empty).State);
        Assert.Equal(_network[2].Formation.Identity.Origin, empty.Formation.Identity.Origin);
    }

    [Fact]
    public void A_single_stale_member_of_an_older_cluster_does_not_stop_a_larger_one()
    {
        _network.Grow(original: 4, size: 4);
        BootstrapInPartition([1, 2, 3]);
        _network.Settle();
        Assert.All(_network.Running.Take(3), machine => Assert.True(_network.Serves(machine)));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("", "orders")]
    [InlineData("invoices", "orders")]
    public void An_unrelated_cluster_that_only_responds_does_not_stop_a_newer_one(string olderName, string newerName)
    {
        _network.Grow(original: 1, size: 1, olderName);
        var unrelated = _network.Stop(1);
        _network.Grow(original: 3, size: 3, newerName);

        _network.Restart(unrelated); // It reuses the address of member 1.
        _network.Settle();
        Assert.All(_network.Running, machine => Assert.True(_network.Serves(machine)));
    }

    [Fact]
    public void Stale_members_of_different_clusters_do_not_add_up()
    {
        _network.Grow(original: 5, size: 5);
        var ofFirst = _network[4];
        _network.Grow(original: 5, size: 5);
        _network.Restart(ofFirst);
        BootstrapInPartition([1, 2, 3]);
        _network.Settle();
        Assert.All(_network.Running.Take(3), machine => Assert.True(_network.Serves(machine)));
    }

    [Fact]
    public void A_misplaced_directory_stops_neither_cluster()
    {
        _network.Grow(original: 3, size: 3);
        var older = _network.Running;
        _network.Grow(original: 3, size: 3);
        var newer = _network.Running;

        _network.Restart(older[2]);
        _network.Settle();
        Assert.True(_network.Serves(newer[0]));

        _network.Restart(older[0]);
        _network.Restart(older[1]);
        _network.Restart(newer[2]);
        _network.Settle();
        Assert.All(older.Concat(newer), machine => Assert.Equal(FormationState.Formed, machine.State));
    }

    [Fact]
    public void A_cluster_that_has_run_for_a_day_is_not_stopped()
    {
        _network.Grow(original: 1, size: 3);
        BootstrapInPartition([1]);
        _network.UnixMs += (long)TimeSpan.FromHours(24).TotalMilliseconds;
        _network.Settle();
        Assert.All(_network.Running, machine => Assert.Equal(FormationState.Formed, machine.State));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("orders", 0)]
    [InlineData("", 3_600_000)]
    [InlineData("orders", 3_600_000)]
    public void A_restored_cluster_and_its_predecessor_do_not_stop_each_other(string name, long clockLagMs)
    {
        var predecessor = _network.Grow(original: 3, size: 3, name);
        StartRestored(predecessor.Cluster, _network.UnixMs - clockLagMs, name);
        _network.Settle();
        Assert.All(_network.Running, machine => Assert.True(_network.Serves(machine)));
    }

    [Fact]
    public void A_restored_cluster_stops_a_cluster_that_was_bootstrapped_after_the_backup()
    {
        var predecessor = _network.Grow(original: 3, size: 3, "orders");
        var backupMs = _network.UnixMs;
        _network.Stop(1);
        BootstrapInPartition([2, 3], configured: [1, 2, 3], "orders");

        StartRestored(predecessor.Cluster, backupMs, "orders");
        _network.Settle();
        Assert.Equal(
            [FormationState.Formed, FormationState.Duplicate, FormationState.Duplicate],
            _network.Running.Select(machine => machine.State)
        );
    }

    [Fact]
    public void An_attempt_to_add_a_member_of_a_newer_cluster_does_not_stop_it()
    {
        _network.Grow(original: 1, size: 1);
        var newer = BootstrapInPartition([2]);
        _network.Receive(newer, _network.HelloOf(_network[1], MemberId.None));
        Assert.Equal(FormationState.Formed, newer.State);
    }

    [Fact]
    public void An_unauthenticated_peer_neither_prevents_nor_stops_a_secured_cluster()
    {
        var network = new BootstrapNetwork { IsSecure = true };
        network.Grow(original: 1, size: 3);
        var authentic = network.HelloOf(network[2], new MemberId(1));
        var forged = authentic with { IsAuthenticated = false, IsSecure = true };
        network.Stop(2);
        network.Stop(3);

        var member = network.StartEmpty(1, [1, 4]);
        network.StartEmpty(4, [1, 4]);
        network.Receive(member, forged);
        network.Settle();
        network.Receive(member, forged);
        var stoppedPeer = network.HelloOf(network[4], new MemberId(1)) with { FoundCluster = Guid.NewGuid() };
        network.Receive(member, stoppedPeer with { IsAuthenticated = false });
        Assert.True(network.Serves(member));

        network.Receive(member, authentic);
        Assert.Equal(FormationState.Duplicate, member.State);
    }

    private static void TakeRandomStep(BootstrapNetwork network, SeededRandom random)
    {
        var machine = network.Running[random.Below(network.Running.Count)];
        if (random.Chance(0.05))
        {
            network.Restart(machine);
        }
        else if (random.Chance(0.3))
        {
            // The discovery period is long enough for every reachable member that lists the address to dial it.
            foreach (var other in network.Running)
            {
                other.Peers.FindAll(peer => peer.Value == machine.Address).ForEach(peer => network.Dial(other, peer));
            }

            network.EndListening(machine);
        }
        else if (machine.Peers is { Count: > 0 } peers)
        {
            network.Dial(machine, peers[random.Below(peers.Count)]);
        }
    }

    /// <summary>Starts member 1 of three from a backup whose last command has the given time.</summary>
    private void StartRestored(Guid predecessor, long backupMs, string name)
    {
        var first = new MemberId(1);
        var state = new OrdoState();
        var command = new ByteWriter();
        CommandCodec.Encode(command, new Origin(first, 1, 1), backupMs, session: null, new NextCommand("invoices"));
        state.Apply(command.Written);

        var now = DateTimeOffset.FromUnixTimeMilliseconds(_network.UnixMs);
        var roster = RestoredCluster.Begin(state, first, [2, 3], isSecure: false, [], now);
        _network.Start(
            new BootstrapNetwork.Machine(1, BootstrapNetwork.Ids([1, 2, 3]), name, bootstrap: true),
            RestoredCluster.IdentityOf(first, roster, state, predecessor)
        );
    }

    /// <summary>Removes all other members from the cluster, and stops them.</summary>
    private void KeepOnly(Roster roster, params int[] kept)
    {
        foreach (var removed in _network.Running.Select(machine => machine.Address).Except(kept))
        {
            roster = roster.Without(removed);
            _network.Stop(removed);
        }

        Array.ForEach(kept, address => _network[address].Formation.Follow(roster));
    }

    /// <summary>Bootstraps a cluster behind a partition, and heals the partition. Returns the first member.</summary>
    private BootstrapNetwork.Machine BootstrapInPartition(int[] addresses, int[]? configured = null, string name = "")
    {
        _network.Isolated.UnionWith(addresses);
        Array.ForEach(addresses, address => _network.StartEmpty(address, configured ?? addresses, name));
        _network.Settle();
        Assert.True(_network.Serves(_network[addresses[0]]));
        _network.Isolated.Clear();
        return _network[addresses[0]];
    }
}
