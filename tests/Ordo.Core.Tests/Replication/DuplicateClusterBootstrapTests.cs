using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests members that bootstrap although their cluster already exists. Either no second cluster forms, or the second
/// cluster stops once it meets the original cluster.
/// </summary>
public sealed class DuplicateClusterBootstrapTests
{
    private readonly SimulatedBootstrapNetwork _network = new();

    /// <summary>
    /// A cluster adds members. Its original members then lose their data and restart with their original command lines,
    /// sometimes during a partition. Each of them first searches for an existing cluster. The test delivers handshakes,
    /// restarts members and ends these searches in random order.
    /// </summary>
    [Fact]
    public void Wiped_members_never_keep_a_duplicate_cluster_running()
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 60, exhaustive: 300), variableCount: 20))
        {
            var random = new SeededRandom(seed);
            var network = new SimulatedBootstrapNetwork { IsSecure = random.NextBool(0.3) };
            var initialSize = 1 + random.Next(3);
            var clusterName = random.NextBool(0.5) ? "orders" : "";
            network.BootstrapAndGrowCluster(initialSize, finalSize: initialSize + 2 + random.Next(3), clusterName);

            var addresses = Enumerable.Range(1, initialSize).ToList();
            var survivors = network.RunningHosts.Skip(initialSize).ToList();
            var wiped = addresses.ConvertAll(address => network.StartEmptyHost(address, addresses, clusterName));
            var hadQuorum = survivors.All(network.IsHostInQuorum);
            var isPartitioned = random.NextBool(0.6);
            network.IsolatedMemberNumbers.UnionWith(isPartitioned ? addresses : []);

            for (var step = 0; step < 100; step++)
            {
                RunRandomStep(network, random);
                Assert.True(
                    isPartitioned || wiped.TrueForAll(host => host.BootstrapMachine.Identity.Configuration is null),
                    $"Seed {seed}: a member bootstrapped although its cluster could reach it."
                );
            }

            network.IsolatedMemberNumbers.Clear();
            network.EndDiscoveryAndRunHandshakeRounds();
            Assert.False(wiped.Exists(network.IsHostInQuorum), $"Seed {seed}: the second cluster still serves.");
            Assert.True(
                survivors.TrueForAll(host =>
                    host.State == BootstrapState.Bootstrapped && network.IsHostInQuorum(host) == hadQuorum
                ),
                $"Seed {seed}: the existing cluster was disturbed."
            );

            network.IsolatedMemberNumbers.UnionWith(addresses);
            wiped.ForEach(host => network.RestartHost(host));
            network.EndDiscoveryAndRunHandshakeRounds();
            Assert.False(
                wiped.Exists(network.IsHostInQuorum),
                $"Seed {seed}: the second cluster serves after a restart."
            );
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    public void Bootstrap_waits_until_every_member_has_finished_discovery(string clusterName)
    {
        int[] addresses = [1, 2, 3];
        Array.ForEach(addresses, address => _network.StartEmptyHost(address, addresses, clusterName));
        _network.EndDiscovery(_network[1]);
        _network.EndDiscovery(_network[2]);
        _network.DialAllPeersFromAllHosts();
        Assert.All(_network.RunningHosts, host => Assert.Equal(BootstrapState.Bootstrapping, host.State));

        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts, host => Assert.True(_network.IsHostInQuorum(host)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    public void Existing_cluster_that_lists_one_new_member_prevents_bootstrap(string clusterName)
    {
        RemoveAndStopMembersExcept(_network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 5), 3, 4, 5);
        int[] addresses = [1, 2, 3];
        Array.ForEach(addresses, address => _network.StartEmptyHost(address, addresses, clusterName));
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(addresses, address => Assert.Null(_network[address].BootstrapMachine.Identity.Configuration));
    }

    [Fact]
    public void Existing_cluster_that_lists_one_new_member_stops_all_after_a_partition_heals()
    {
        RemoveAndStopMembersExcept(_network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 5), 3, 4, 5);
        BootstrapInPartitionThenHeal([1, 2, 3]);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Take(3), host => Assert.Equal(BootstrapState.DuplicateCluster, host.State));
        Assert.True(_network.IsHostInQuorum(_network[4]));
    }

    [Fact]
    public void Cluster_that_lists_the_address_under_another_member_id_prevents_bootstrap()
    {
        _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3);
        var handshake = _network.CreateHandshake(_network[1], new MemberId(2));
        var empty = _network.StartEmptyHost(1, [1]);
        _network.ReceiveHandshake(empty, handshake);
        _network.EndDiscovery(empty);
        Assert.Null(empty.BootstrapMachine.Identity.Configuration);
    }

    [Fact]
    public void New_members_do_not_bootstrap_when_the_named_cluster_already_exists()
    {
        _network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 1, "orders");
        _network.StartEmptyHost(2, [1, 2, 3], "orders");
        _network.StartEmptyHost(3, [1, 2, 3], "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Skip(1), host => Assert.Equal(BootstrapState.NotBootstrapped, host.State));
    }

    [Fact]
    public void Named_cluster_stops_when_an_unseen_member_belongs_to_an_older_cluster()
    {
        _network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 3, "orders");
        _network.IsolatedMemberNumbers.UnionWith([2, 3]);
        _network.StartEmptyHost(2, [1, 2, 3], "orders");
        _network.StartEmptyHost(3, [1, 2, 3], "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.True(_network.IsHostInQuorum(_network[2]));

        _network.IsolatedMemberNumbers.Clear();
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.Equal(
            [BootstrapState.Bootstrapped, BootstrapState.DuplicateCluster, BootstrapState.DuplicateCluster],
            _network.RunningHosts.Select(host => host.State)
        );
    }

    [Fact]
    public void Late_member_joins_a_named_cluster_immediately_but_not_after_data_loss()
    {
        _network.StartEmptyHost(1, [1, 2, 3], "orders");
        _network.StartEmptyHost(2, [1, 2, 3], "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        _network.StartEmptyHost(3, [1, 2, 3], "orders");
        _network.DialAllPeersFromAllHosts();
        Assert.True(_network.IsHostInQuorum(_network[3]));

        _network.DialAllPeersFromAllHosts();
        _network.StartEmptyHost(3, [1, 2, 3], "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.Equal(BootstrapState.DataLost, _network[3].State);
    }

    [Fact]
    public void Empty_directory_does_not_count_toward_the_quorum_of_a_used_named_cluster()
    {
        int[] addresses = [1, 2, 3];
        _network.StartEmptyHost(1, addresses, "orders");
        _network.StartEmptyHost(2, addresses, "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();

        // Member 3 joins through member 1 and gets only the start of the log. It never meets member 2.
        var outdated = _network.StartEmptyHost(3, addresses, "orders");
        _network.Dial(outdated, new MemberId(1));
        Assert.Equal(BootstrapState.Bootstrapped, outdated.State);
        outdated.HasLogEntries = true;

        var current = _network.StopHost(1);
        var wiped = _network.StartEmptyHost(2, addresses, "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.False(_network.IsHostInQuorum(outdated));
        Assert.True(wiped.BootstrapMachine.IsWaitingForLeader);

        _network.RestartHost(current);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.True(_network.IsHostInQuorum(outdated));
        Assert.False(_network.IsHostInQuorum(wiped));
    }

    [Fact]
    public void Named_cluster_waits_for_a_reachable_peer_in_an_unknown_state()
    {
        _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3, "orders");
        var recoveringHandshake = _network.CreateHandshake(_network.StopHost(3), new MemberId(1)) with
        {
            LastSeenReceiverIncarnation = null,
        };
        var first = _network.StartEmptyHost(1, [1, 2, 3], "orders");
        var second = _network.StartEmptyHost(2, [1, 2, 3], "orders");
        _network.EndDiscovery(first);
        _network.EndDiscovery(second);
        _network.Dial(second, new MemberId(1));
        // Member 1 must wait, because it has not yet tried to connect to member 3.
        Assert.Equal(BootstrapState.Bootstrapping, first.State);

        _network.ReceiveHandshake(first, recoveringHandshake);
        first.BootstrapMachine.OnDialFailed(new MemberId(3), isReachable: true);
        Assert.Equal(BootstrapState.Bootstrapping, first.State);

        first.BootstrapMachine.OnDialFailed(new MemberId(3), isReachable: false);
        Assert.Equal(BootstrapState.Bootstrapped, first.State);
    }

    [Fact]
    public void Members_of_a_stopped_duplicate_cluster_cannot_rejoin_by_wiping_their_data()
    {
        _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3, "orders");
        BootstrapInPartitionThenHeal([1, 2], configured: [1, 2, 3], "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Take(2), host => Assert.Equal(BootstrapState.DuplicateCluster, host.State));

        _network.StartEmptyHost(1, [1, 2, 3], "orders");
        _network.StartEmptyHost(2, [1, 2, 3], "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Take(2), host => Assert.Equal(BootstrapState.DataLost, host.State));
    }

    /// <summary>
    /// One of the members that created the cluster loses its data. It then bootstraps a second cluster together with
    /// the configured members that had never been started.
    /// </summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Two_clusters_with_the_same_name_reject_each_other_and_the_newer_stops(int size)
    {
        var addresses = Enumerable.Range(1, size).ToArray();
        var (remaining, others) = (addresses[..(size / 2)], addresses[(size / 2)..]);
        Array.ForEach([.. remaining, others[0]], address => _network.StartEmptyHost(address, addresses, "orders"));
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.True(_network.IsHostInQuorum(_network[1]));
        BootstrapInPartitionThenHeal(others, addresses, "orders");

        var (older, newer) = (_network[1], _network[size]);
        Assert.NotNull(_network.ReceiveHandshake(older, _network.CreateHandshake(newer, new MemberId(1))));
        Assert.NotNull(_network.ReceiveHandshake(newer, _network.CreateHandshake(older, new MemberId(size))));
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(remaining, address => Assert.Equal(BootstrapState.Bootstrapped, _network[address].State));
        Assert.All(others, address => Assert.Equal(BootstrapState.DuplicateCluster, _network[address].State));
    }

    [Fact]
    public void Named_cluster_that_no_peer_joined_does_not_stop_the_serving_cluster()
    {
        int[] addresses = [1, 2, 3];
        var first = _network.StartEmptyHost(1, addresses, "orders");
        _network.EndDiscovery(_network.StartEmptyHost(2, addresses, "orders"));
        _network.DialAllPeersFromAllHosts();
        _network.EndDiscovery(first);
        Assert.Equal(BootstrapState.Bootstrapped, first.State);

        _network.StopHost(1);
        _network.StartEmptyHost(3, addresses, "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        _network.RestartHost(first);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Skip(1), host => Assert.True(_network.IsHostInQuorum(host)));

        _network.StartEmptyHost(1, addresses, "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.True(_network.IsHostInQuorum(_network[1]));
    }

    [Fact]
    public void Named_cluster_does_not_wait_for_a_first_member_with_bootstrap_disabled()
    {
        int[] addresses = [1, 2, 3];
        Array.ForEach(addresses, address =>
            _network.StartEmptyHost(address, addresses, "orders", bootstrap: address > 1)
        );
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Skip(1), host => Assert.True(_network.IsHostInQuorum(host)));
    }

    [Fact]
    public void Named_cluster_bootstraps_once_for_any_start_order()
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 60, exhaustive: 200), variableCount: 20))
        {
            var random = new SeededRandom(seed);
            var network = new SimulatedBootstrapNetwork();
            var addresses = Enumerable.Range(1, 2 + random.Next(4)).ToList();
            foreach (var address in addresses.OrderBy(_ => random.NextUInt64()))
            {
                network.StartEmptyHost(address, addresses, "orders");
                for (var steps = random.Next(30); steps > 0; steps--)
                {
                    RunRandomStep(network, random);
                }
            }

            network.EndDiscoveryAndRunHandshakeRounds();
            Assert.True(network.RunningHosts.All(network.IsHostInQuorum), $"Seed {seed}: a member does not serve.");
        }
    }

    /// <summary>
    /// The members bootstrap without first waiting to discover an existing cluster. Their handshakes and failed
    /// connection attempts are reported after arbitrary delays.
    /// </summary>
    [Fact]
    public void Named_cluster_bootstraps_once_when_handshakes_overlap()
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 150, exhaustive: 500), variableCount: 50))
        {
            var random = new SeededRandom(seed);
            var network = new SimulatedBootstrapNetwork();
            var attempts = new Dictionary<(int Dialer, MemberId Peer), SimulatedBootstrapNetwork.DialStep?>();
            var addresses = Enumerable.Range(1, 3 + random.Next(3)).ToList();
            foreach (var address in addresses.OrderBy(_ => random.NextUInt64()))
            {
                network.EndDiscovery(network.StartEmptyHost(address, addresses, "orders"));
                for (var steps = random.Next(address == addresses[^1] ? 100 : 30); steps > 0; steps--)
                {
                    var dialer = network.RunningHosts[random.Next(network.RunningHosts.Count)];
                    var peer = dialer.PeerMemberIds[random.Next(dialer.PeerMemberIds.Count)];
                    var next = attempts.GetValueOrDefault((dialer.MemberNumber, peer));
                    attempts[(dialer.MemberNumber, peer)] = next is null ? network.BeginDial(dialer, peer) : next();
                }
            }

            network.EndDiscoveryAndRunHandshakeRounds();
            Assert.True(network.RunningHosts.All(network.IsHostInQuorum), $"Seed {seed}: a member does not serve.");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Replacement_member_joins_even_with_bootstrap_enabled(int initialSize)
    {
        var configuration = _network.BootstrapAndGrowCluster(initialSize, finalSize: 3, "orders");
        var pendingConfiguration = configuration.WithMember(
            new MemberEntry(new MemberId(1, Generation: 9), Guid.Empty, IsVoter: false)
        );
        var empty = _network.StartEmptyHost(1, Enumerable.Range(1, initialSize), "orders");
        _network[2].BootstrapMachine.ApplyNewerConfiguration(pendingConfiguration);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.Equal(BootstrapState.NotBootstrapped, empty.State);

        _network[2]
            .BootstrapMachine.ApplyNewerConfiguration(
                pendingConfiguration.WithMember(
                    pendingConfiguration[1]! with
                    {
                        DirectoryId = empty.BootstrapMachine.Identity.DirectoryId,
                    }
                )
            );
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.Equal(BootstrapState.Bootstrapped, _network.RestartHost(empty).State);
        Assert.Equal(
            _network[2].BootstrapMachine.Identity.ClusterOrigin,
            empty.BootstrapMachine.Identity.ClusterOrigin
        );
    }

    [Fact]
    public void One_stale_member_of_an_older_cluster_does_not_stop_a_larger_cluster()
    {
        _network.BootstrapAndGrowCluster(initialSize: 4, finalSize: 4);
        BootstrapInPartitionThenHeal([1, 2, 3]);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Take(3), host => Assert.True(_network.IsHostInQuorum(host)));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("", "orders")]
    [InlineData("invoices", "orders")]
    public void Unrelated_cluster_that_only_responds_does_not_stop_a_newer_cluster(string olderName, string newerName)
    {
        _network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 1, olderName);
        var unrelated = _network.StopHost(1);
        _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3, newerName);

        // The unrelated cluster's only member takes over the address of the newer cluster's member 1.
        _network.RestartHost(unrelated);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts, host => Assert.True(_network.IsHostInQuorum(host)));
    }

    [Fact]
    public void Stale_members_of_different_clusters_are_not_counted_together()
    {
        _network.BootstrapAndGrowCluster(initialSize: 5, finalSize: 5);
        var firstClusterHost = _network[4];
        _network.BootstrapAndGrowCluster(initialSize: 5, finalSize: 5);
        _network.RestartHost(firstClusterHost);
        BootstrapInPartitionThenHeal([1, 2, 3]);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts.Take(3), host => Assert.True(_network.IsHostInQuorum(host)));
    }

    [Fact]
    public void Misplaced_data_directory_stops_neither_cluster()
    {
        _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3);
        var older = _network.RunningHosts;
        _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3);
        var newer = _network.RunningHosts;

        _network.RestartHost(older[2]);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.True(_network.IsHostInQuorum(newer[0]));

        _network.RestartHost(older[0]);
        _network.RestartHost(older[1]);
        _network.RestartHost(newer[2]);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(older.Concat(newer), host => Assert.Equal(BootstrapState.Bootstrapped, host.State));
    }

    [Fact]
    public void Duplicate_cluster_that_has_run_for_a_day_is_not_stopped()
    {
        _network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 3);
        BootstrapInPartitionThenHeal([1]);
        _network.NowUnixMs += (long)TimeSpan.FromHours(24).TotalMilliseconds;
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts, host => Assert.Equal(BootstrapState.Bootstrapped, host.State));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("orders", 0)]
    [InlineData("", 3_600_000)]
    [InlineData("orders", 3_600_000)]
    public void Restored_cluster_and_its_predecessor_do_not_stop_each_other(string clusterName, long clockLagMs)
    {
        var predecessor = _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3, clusterName);
        StartRestoredMember(predecessor.ClusterId, _network.NowUnixMs - clockLagMs, clusterName);
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.All(_network.RunningHosts, host => Assert.True(_network.IsHostInQuorum(host)));
    }

    [Fact]
    public void Restored_cluster_stops_a_cluster_bootstrapped_after_the_backup()
    {
        var predecessor = _network.BootstrapAndGrowCluster(initialSize: 3, finalSize: 3, "orders");
        var backupMs = _network.NowUnixMs;
        _network.StopHost(1);
        BootstrapInPartitionThenHeal([2, 3], configured: [1, 2, 3], "orders");

        StartRestoredMember(predecessor.ClusterId, backupMs, "orders");
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.Equal(
            [BootstrapState.Bootstrapped, BootstrapState.DuplicateCluster, BootstrapState.DuplicateCluster],
            _network.RunningHosts.Select(host => host.State)
        );
    }

    [Fact]
    public void Attempt_to_add_a_member_of_a_newer_cluster_does_not_stop_it()
    {
        _network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 1);
        var newer = BootstrapInPartitionThenHeal([2]);
        _network.ReceiveHandshake(newer, _network.CreateHandshake(_network[1], MemberId.None));
        Assert.Equal(BootstrapState.Bootstrapped, newer.State);
    }

    [Fact]
    public void Unauthenticated_peer_cannot_block_or_stop_a_secure_cluster()
    {
        var network = new SimulatedBootstrapNetwork { IsSecure = true };
        network.BootstrapAndGrowCluster(initialSize: 1, finalSize: 3);
        var authentic = network.CreateHandshake(network[2], new MemberId(1));
        var forged = authentic with { ArrivedOverMutualTls = false, SenderSupportsTls = true };
        network.StopHost(2);
        network.StopHost(3);

        var member = network.StartEmptyHost(1, [1, 4]);
        network.StartEmptyHost(4, [1, 4]);
        network.ReceiveHandshake(member, forged);
        network.EndDiscoveryAndRunHandshakeRounds();
        network.ReceiveHandshake(member, forged);
        var stoppedPeerHandshake = network.CreateHandshake(network[4], new MemberId(1)) with
        {
            DiscoveredClusterId = Guid.NewGuid(),
        };
        network.ReceiveHandshake(member, stoppedPeerHandshake with { ArrivedOverMutualTls = false });
        Assert.True(network.IsHostInQuorum(member));

        network.ReceiveHandshake(member, authentic);
        Assert.Equal(BootstrapState.DuplicateCluster, member.State);
    }

    private static void RunRandomStep(SimulatedBootstrapNetwork network, SeededRandom random)
    {
        var host = network.RunningHosts[random.Next(network.RunningHosts.Count)];
        if (random.NextBool(0.05))
        {
            network.RestartHost(host);
        }
        else if (random.NextBool(0.3))
        {
            // Before a host bootstraps, it waits to discover an existing cluster. Assume that this wait is long enough
            // for all reachable peers to connect to the host.
            foreach (var other in network.RunningHosts)
            {
                other
                    .PeerMemberIds.FindAll(peer => peer.Value == host.MemberNumber)
                    .ForEach(peer => network.Dial(other, peer));
            }

            network.EndDiscovery(host);
        }
        else if (host.PeerMemberIds is { Count: > 0 } peers)
        {
            network.Dial(host, peers[random.Next(peers.Count)]);
        }
    }

    /// <summary>
    /// Starts member 1 of a three-member cluster from a backup. The backup's last command has the timestamp
    /// <paramref name="backupMs"/>.
    /// </summary>
    private void StartRestoredMember(Guid predecessor, long backupMs, string clusterName)
    {
        var first = new MemberId(1);
        var state = new OrdoState();
        var command = new ByteWriter();
        CommandCodec.Encode(
            command,
            new Origin(first, 1, 1),
            backupMs,
            sessionRequestId: null,
            new NextIdsCommand("invoices")
        );
        state.Apply(command.WrittenSpan);

        var now = DateTimeOffset.FromUnixTimeMilliseconds(_network.NowUnixMs);
        var configuration = ClusterRestore.ResetStateAndCreateConfiguration(state, first, [2, 3], isSecure: false, now);
        _network.StartHost(
            new SimulatedBootstrapNetwork.Host(
                1,
                SimulatedBootstrapNetwork.ToMemberIds([1, 2, 3]),
                clusterName,
                bootstrap: true
            ),
            ClusterRestore.CreateDirectoryIdentity(first, configuration, state, predecessor)
        );
    }

    /// <summary>Removes all other members from the cluster, and stops them.</summary>
    private void RemoveAndStopMembersExcept(ClusterConfiguration configuration, params int[] remaining)
    {
        foreach (var removed in _network.RunningHosts.Select(host => host.MemberNumber).Except(remaining))
        {
            configuration = configuration.WithoutMember(removed);
            _network.StopHost(removed);
        }

        Array.ForEach(remaining, address => _network[address].BootstrapMachine.ApplyNewerConfiguration(configuration));
    }

    /// <summary>
    /// Cuts off the given addresses from the network, bootstraps a cluster on them, and then reconnects them. Returns
    /// the host at the first address.
    /// </summary>
    private SimulatedBootstrapNetwork.Host BootstrapInPartitionThenHeal(
        int[] addresses,
        int[]? configured = null,
        string clusterName = ""
    )
    {
        _network.IsolatedMemberNumbers.UnionWith(addresses);
        Array.ForEach(addresses, address => _network.StartEmptyHost(address, configured ?? addresses, clusterName));
        _network.EndDiscoveryAndRunHandshakeRounds();
        Assert.True(_network.IsHostInQuorum(_network[addresses[0]]));
        _network.IsolatedMemberNumbers.Clear();
        return _network[addresses[0]];
    }
}
