using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>
/// Tests the server registry, which assigns clients to front ends, allows one election at a time, and detects failed
/// servers.
/// </summary>
public sealed class RegistryStateTests
{
    private readonly RegistryState _registry = new();

    [Fact]
    public void Client_counts_of_front_ends_differ_by_at_most_one()
    {
        for (var frontEnds = 2; frontEnds <= 4; frontEnds++)
        {
            for (var clients = 2; clients <= 20; clients++)
            {
                var servers = new RegistryState();
                Enumerable.Range(0, frontEnds).ToList().ForEach(port => SendHeartbeat(servers, port));
                var loads = Enumerable
                    .Range(0, clients)
                    .Select(_ => servers.Apply(new RegistryChange.AssignClientToFrontEnd())!)
                    .CountBy(server => server)
                    .Select(load => load.Value)
                    .ToList();
                Assert.True(clients < frontEnds || loads.Count == frontEnds);
                Assert.InRange(loads.Max() - loads.Min(), 0, 1);
            }
        }
    }

    [Fact]
    public void Ring_lists_front_ends_by_port_and_then_the_database()
    {
        _registry.Apply(new RegistryChange.Heartbeat(new ServerEntry("a:8000", ServerTier.Database, 1, 0)));
        _registry.Apply(new RegistryChange.Heartbeat(new ServerEntry("a:7000", ServerTier.Dispatcher, 1, 0)));
        SendHeartbeat(_registry, 11);
        SendHeartbeat(_registry, 9);
        Assert.Equal(["a:9", "a:11", "a:8000"], _registry.Ring.Select(server => server.Address));
    }

    [Fact]
    public void Restarted_server_has_no_clients_and_is_assigned_the_next_ones()
    {
        SendHeartbeat(_registry, 1);
        SendHeartbeat(_registry, 2);
        Assert.Equal(
            ["a:1", "a:2", "a:1"],
            Enumerable.Range(0, 3).Select(_ => _registry.Apply(new RegistryChange.AssignClientToFrontEnd()))
        );
        SendHeartbeat(_registry, 1);
        Assert.Equal("a:2", _registry.Apply(new RegistryChange.AssignClientToFrontEnd()));
        SendHeartbeat(_registry, 2, incarnation: 2);
        Assert.Equal(
            ["a:2", "a:2", "a:1"],
            Enumerable.Range(0, 3).Select(_ => _registry.Apply(new RegistryChange.AssignClientToFrontEnd()))
        );
    }

    [Fact]
    public void Server_leaves_the_ring_after_3_missed_heartbeats_and_can_rejoin()
    {
        var detector = new FailureDetector();
        for (var second = 0; second < 4; second++)
        {
            SendHeartbeat(_registry, 2);
            _ = second == 0 ? SendHeartbeat(_registry, 1) : null;
            Assert.Equal(second == 3 ? 1 : 0, TickDetectorAndApplyChanges(detector));
        }

        Assert.Equal(["a:2"], _registry.Ring.Select(server => server.Address));
        SendHeartbeat(_registry, 1);
        Assert.Equal("a:1", _registry.Apply(new RegistryChange.AssignClientToFrontEnd()));
    }

    [Fact]
    public void Stale_failure_report_is_ignored()
    {
        SendHeartbeat(_registry, 1);
        SendHeartbeat(_registry, 1);
        Assert.Null(_registry.Apply(new RegistryChange.MarkUnresponsive("a:1", HeartbeatCount: 1)));
        Assert.Single(_registry.Ring);
    }

    [Fact]
    public void Releasing_a_client_fails_unless_one_is_assigned()
    {
        Assert.Null(_registry.Apply(new RegistryChange.AdjustClientCount("a:1", -1)));
        SendHeartbeat(_registry, 1);
        Assert.Null(_registry.Apply(new RegistryChange.AdjustClientCount("a:1", -1)));
        _registry.Apply(new RegistryChange.AssignClientToFrontEnd());
        Assert.Equal("a:1", _registry.Apply(new RegistryChange.AdjustClientCount("a:1", -1)));
    }

    [Fact]
    public void Election_lock_is_exclusive_and_expires_after_10_seconds()
    {
        var detector = new FailureDetector();
        Assert.NotNull(_registry.Apply(new RegistryChange.AcquireElectionLock()));
        for (var second = 0; second < 10; second++)
        {
            Assert.Equal(0, TickDetectorAndApplyChanges(detector));
            Assert.Null(_registry.Apply(new RegistryChange.AcquireElectionLock()));
        }

        Assert.Equal(1, TickDetectorAndApplyChanges(detector));
        Assert.NotNull(_registry.Apply(new RegistryChange.AcquireElectionLock()));
        // A newer election now holds the lock, so a late release by election 1 must not unlock it.
        _registry.Apply(new RegistryChange.ReleaseElectionLock(Election: 1));
        Assert.Null(_registry.Apply(new RegistryChange.AcquireElectionLock()));
    }

    [Fact]
    public void A_leader_that_restarts_is_no_longer_the_leader()
    {
        SendHeartbeat(_registry, 1);
        _registry.Apply(new RegistryChange.SetLeader("a:1"));
        SendHeartbeat(_registry, 1);
        Assert.Equal("a:1", _registry.Leader);
        SendHeartbeat(_registry, 1, incarnation: 2);
        Assert.Null(_registry.Leader);
    }

    private static string? SendHeartbeat(RegistryState servers, int port, long incarnation = 1) =>
        servers.Apply(new RegistryChange.Heartbeat(new ServerEntry($"a:{port}", ServerTier.FrontEnd, incarnation, 0)));

    private int TickDetectorAndApplyChanges(FailureDetector detector)
    {
        var changes = detector.TickAndDetectTimeouts(_registry);
        changes.ToList().ForEach(change => _registry.Apply(change));
        return changes.Count;
    }
}
