using Ordo.Primitives;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.PrimarySequencer;

/// <summary>
/// Simulates clients that request IDs from servers that run the primary-backup or the multicast protocol.
/// </summary>
internal sealed class PrimaryBackupScenario
{
    private static readonly int[] ClusterSizes = [1, 2, 3, 3, 3, 3, 4, 5, 5];
    private static readonly TimeSpan FaultPhaseDuration = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RecoveryPhaseDuration = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan FinalResponseWaitTime = TimeSpan.FromSeconds(1);

    private readonly SeededRandom _random;
    private readonly int[] _serverNumbers;
    private readonly SimulatedCluster<Message> _cluster;
    private readonly PrimaryBackupInvariantChecker _checker;

    /// <param name="seed">Determines the size of the cluster, the workload and the faults.</param>
    /// <param name="protocol">The protocol under test.</param>
    /// <param name="recording">Receives each step, if it is not null.</param>
    /// <param name="injectBug">
    /// Replaces the normal node factory. Tests use it to create faulty nodes and verify that the checkers detect them.
    /// </param>
    public PrimaryBackupScenario(
        ulong seed,
        OrderingProtocol protocol,
        Recording? recording = null,
        Func<IdServerNodeSettings, PersistedServerState?, INode<Message>>? injectBug = null
    )
    {
        _random = new SeededRandom(seed);
        _serverNumbers = [.. Enumerable.Range(1, ClusterSizes[_random.Next(ClusterSizes.Length)])];
        _checker = new PrimaryBackupInvariantChecker(protocol, _serverNumbers.Length);

        // The multicast protocol makes progress only if messages arrive in order. The primary-backup protocol tolerates
        // reordering.
        var isFifo = protocol == OrderingProtocol.Multicast || _random.NextBool(0.5);
        var channelKind = isFifo ? NetworkChannelKind.Fifo : NetworkChannelKind.Unordered;
        _cluster = new SimulatedCluster<Message>(_random, _serverNumbers, CreateNode, channelKind, recording)
        {
            OnStep = _checker.OnStep,
            CanLoseDisk = _checker.TryApproveDiskLoss,
        };

        INode<Message> CreateNode(int number, IReadOnlyList<byte[]> records)
        {
            var incarnation = _random.NextInRange(0, 1L << 40);
            var settings = new IdServerNodeSettings(
                number,
                _serverNumbers.Length,
                IdServerNodeSettings.DefaultFailureTimeout,
                incarnation
            );
            var state = PersistedServerState.DecodeLatest(records);
            _checker.OnServerStarted(number);
            return injectBug?.Invoke(settings, state) ?? IdServerNodeFactory.Create(protocol, settings, state);
        }
    }

    public static void RunPrimaryProtocol(ulong seed, Recording? recording) =>
        new PrimaryBackupScenario(seed, OrderingProtocol.Primary, recording).Run();

    public static void RunMulticastProtocol(ulong seed, Recording? recording) =>
        new PrimaryBackupScenario(seed, OrderingProtocol.Multicast, recording).Run();

    public void Run()
    {
        for (var offset = TimeSpan.Zero; offset < FaultPhaseDuration; offset += RandomMilliseconds(0, 400))
        {
            // Requests come in bursts, so that broadcasts overlap with each other and with faults.
            for (var count = _random.NextInRange(1, 4); count > 0; count--)
            {
                var server = _serverNumbers[_random.Next(_serverNumbers.Length)];
                _cluster.ScheduleAfter(offset + RandomMilliseconds(0, 8), () => SendRequest(server, []));
            }
        }

        _cluster.StartNodesAndRunWithFaults(FaultPhaseDuration);
        _cluster.HealAndRunWithoutFaults(RecoveryPhaseDuration);
        var ids = RequestIdsFromAllServers(requestsPerServer: 1);
        _checker.CheckProgress(responseCount: ids.Count, expectedCount: _serverNumbers.Length);
        _checker.CheckFinalStoredIds();
    }

    /// <summary>
    /// Starts a cluster without faults, and requests IDs from all servers at once. Returns the received IDs and how
    /// many requests were sent.
    /// </summary>
    public (IReadOnlyList<long> Ids, int RequestCount) RunWithoutFaults(int requestsPerServer)
    {
        _cluster.HealAndRunWithoutFaults(TimeSpan.Zero);
        var ids = RequestIdsFromAllServers(requestsPerServer);
        _cluster.HealAndRunWithoutFaults(RecoveryPhaseDuration);
        _checker.CheckFinalStoredIds();
        return (ids, requestsPerServer * _serverNumbers.Length);
    }

    private List<long> RequestIdsFromAllServers(int requestsPerServer)
    {
        List<long> ids = [];
        foreach (var server in _serverNumbers.SelectMany(server => Enumerable.Repeat(server, requestsPerServer)))
        {
            SendRequest(server, ids);
        }

        _cluster.HealAndRunWithoutFaults(FinalResponseWaitTime);
        return ids;
    }

    private void SendRequest(int server, List<long> ids)
    {
        var highestIdBefore = _checker.HighestIdReceivedByClients;
        _cluster.SendRequest(server, new GetIdRequest(), response =>
        {
            if (response is IdIssuedResponse issued)
            {
                _checker.OnClientReceivedId(issued.Id, highestIdBefore);
                ids.Add(issued.Id);
            }
        });
    }

    private TimeSpan RandomMilliseconds(double min, double max) =>
        _random.NextInRange(TimeSpan.FromMilliseconds(min), TimeSpan.FromMilliseconds(max));
}
