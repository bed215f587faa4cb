using Ordo.Primitives;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.PrimarySequencer;

/// <summary>
/// Simulates clients that request IDs from servers that run the primary-backup or the multicast protocol.
/// </summary>
/// <remarks>
/// Some runs forge messages with a very high ID or view number. A view is like a Raft term. Servers must ignore a
/// message with the maximum value. They cannot tell a moderately high value from a real one, so their own numbers jump
/// ahead. A server that was down or lost its disk must then catch up, although <see cref="CounterJumpFilter"/> limits
/// how fast its numbers can rise.
/// </remarks>
internal sealed class PrimaryBackupScenario
{
    private const double RunWithForgeriesProbability = 0.3;
    private const int ForgedMessagesPerRun = 12;

    private static readonly int[] ClusterSizes = [1, 2, 3, 3, 3, 3, 4, 5, 5];
    private static readonly TimeSpan FaultPhaseDuration = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RecoveryPhaseDuration = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan FinalResponseWaitTime = TimeSpan.FromSeconds(1);

    private readonly SeededRandom _random;
    private readonly OrderingProtocol _protocol;
    private readonly int[] _serverNumbers;
    private readonly SimulatedCluster<Message> _cluster;
    private readonly PrimaryBackupInvariantChecker _checker;

    /// <param name="seed">Determines the size of the cluster, the workload and the faults.</param>
    /// <param name="protocol">The protocol under test.</param>
    /// <param name="trace">Receives a line for each event, if it is not null.</param>
    /// <param name="injectBug">
    /// Replaces the normal node factory. Tests use it to create faulty nodes and verify that the checkers detect them.
    /// </param>
    public PrimaryBackupScenario(
        ulong seed,
        OrderingProtocol protocol,
        TextWriter? trace = null,
        Func<IdServerNodeSettings, PersistedServerState?, INode<Message>>? injectBug = null
    )
    {
        _random = new SeededRandom(seed);
        _protocol = protocol;
        _serverNumbers = [.. Enumerable.Range(1, ClusterSizes[_random.Next(ClusterSizes.Length)])];
        _checker = new PrimaryBackupInvariantChecker(protocol, _serverNumbers.Length);

        // The multicast protocol makes progress only if messages arrive in order. The primary-backup protocol tolerates
        // reordering.
        var isFifo = protocol == OrderingProtocol.Multicast || _random.NextBool(0.5);
        var channelKind = isFifo ? NetworkChannelKind.Fifo : NetworkChannelKind.Unordered;
        _cluster = new SimulatedCluster<Message>(_random, _serverNumbers, CreateNode, channelKind, trace)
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

    public static void RunPrimaryProtocol(ulong seed, TextWriter? trace) =>
        new PrimaryBackupScenario(seed, OrderingProtocol.Primary, trace).Run();

    public static void RunMulticastProtocol(ulong seed, TextWriter? trace) =>
        new PrimaryBackupScenario(seed, OrderingProtocol.Multicast, trace).Run();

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

        if (_serverNumbers.Length > 1 && _random.NextBool(RunWithForgeriesProbability))
        {
            for (var count = 0; count < ForgedMessagesPerRun; count++)
            {
                _cluster.ScheduleAfter(
                    _random.NextInRange(TimeSpan.Zero, FaultPhaseDuration),
                    SendForgedHighCounterMessage
                );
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

    /// <summary>
    /// Sends a server a forged message with a very high ID or view number. Commits and acknowledgments are never
    /// forged, because the protocols are not designed to survive that.
    /// </summary>
    private void SendForgedHighCounterMessage()
    {
        var number = _random.NextBool(0.3)
            ? CounterJumpFilter.MaxCounterValue
            : _checker.HighestIdReceivedByClients + CounterJumpFilter.MaxCounterJumpPerTick;
        var (view, id) = _random.NextBool(0.3) ? (number, 0L) : (_checker.HighestStoredView + 1, number);
        var sender = (int)((view - 1) % _serverNumbers.Length) + 1;
        var receivers = _serverNumbers.Where(server => server != sender).ToList();
        Message message = _protocol switch
        {
            OrderingProtocol.Multicast => new JoinEpochMessage(new MulticastEpoch(view, id), IsResponse: false),
            _ when id == 0 => new Prepare(view),
            _ => new UpdateIdMessage(view, id, sender, RequestIds: [], IsCommitted: false),
        };

        _cluster.SendForgedMessage(sender, receivers[_random.Next(receivers.Count)], message);
    }

    private TimeSpan RandomMilliseconds(double min, double max) =>
        _random.NextInRange(TimeSpan.FromMilliseconds(min), TimeSpan.FromMilliseconds(max));
}
