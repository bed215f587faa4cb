using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;
using Ordo.Primitives;

namespace Ordo.Classics.Simulator;

/// <summary>Clients take IDs from the primary-based sequencer, under either of its protocols.</summary>
/// <remarks>
/// Some runs include forged messages with high numbers. The absurd ones must have no effect. The others move
/// the cluster far ahead, so servers that were down or have lost their disks must catch up through the jump limit.
/// </remarks>
internal sealed class PrimaryScenario
{
    private const double ForgeryProbability = 0.3;
    private const int ForgeriesPerRun = 12;

    private static readonly int[] ClusterSizes = [1, 2, 3, 3, 3, 3, 4, 5, 5];
    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RecoveryDuration = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan RequestDuration = TimeSpan.FromSeconds(1);

    private readonly SeededRandom _random;
    private readonly Protocol _protocol;
    private readonly int[] _servers;
    private readonly World<Message> _world;
    private readonly PrimaryCheckers _checkers;

    /// <param name="seed">Determines the size of the cluster, the workload and the faults.</param>
    /// <param name="protocol">The protocol under test.</param>
    /// <param name="trace">Receives a line for each event, if it is not null.</param>
    /// <param name="injectBug">Creates each node instead, so that a test can show what the checkers catch.</param>
    public PrimaryScenario(
        ulong seed,
        Protocol protocol,
        TextWriter? trace = null,
        Func<NodeSettings, ServerState?, INode<Message>>? injectBug = null
    )
    {
        _random = new SeededRandom(seed);
        _protocol = protocol;
        _servers = [.. Enumerable.Range(1, ClusterSizes[_random.Below(ClusterSizes.Length)])];
        _checkers = new PrimaryCheckers(protocol, _servers.Length);

        // Multicast makes progress only on FIFO channels. The primary protocol does not depend on them.
        var isFifo = protocol == Protocol.Multicast || _random.Chance(0.5);
        var channelKind = isFifo ? ChannelKind.Fifo : ChannelKind.Unordered;
        _world = new World<Message>(_random, _servers, CreateNode, channelKind, trace)
        {
            OnStep = _checkers.OnStep,
            MayLoseDisk = _checkers.TryLoseDisk,
        };

        INode<Message> CreateNode(int number, IReadOnlyList<byte[]> records)
        {
            var incarnation = _random.Between(0, 1L << 40);
            var settings = new NodeSettings(number, _servers.Length, NodeSettings.DefaultFailureTimeout, incarnation);
            var state = ServerState.Decode(records);
            _checkers.OnStart(number);
            return injectBug?.Invoke(settings, state) ?? Nodes.Create(protocol, settings, state);
        }
    }

    public static void RunPrimary(ulong seed, TextWriter? trace) =>
        new PrimaryScenario(seed, Protocol.Primary, trace).Run();

    public static void RunMulticast(ulong seed, TextWriter? trace) =>
        new PrimaryScenario(seed, Protocol.Multicast, trace).Run();

    public void Run()
    {
        for (var at = TimeSpan.Zero; at < FaultDuration; at += Milliseconds(0, 400))
        {
            // Requests come in bursts, so that broadcasts overlap with each other and with faults.
            for (var count = _random.Between(1, 4); count > 0; count--)
            {
                var server = _servers[_random.Below(_servers.Length)];
                _world.After(at + Milliseconds(0, 8), () => Request(server, []));
            }
        }

        if (_servers.Length > 1 && _random.Chance(ForgeryProbability))
        {
            for (var count = 0; count < ForgeriesPerRun; count++)
            {
                _world.After(_random.Between(TimeSpan.Zero, FaultDuration), ForgeMessage);
            }
        }

        _world.RunWithFaults(FaultDuration);
        _world.RunWithoutFaults(RecoveryDuration);
        var ids = RequestFromAll(requestsPerServer: 1);
        _checkers.CheckProgress(answered: ids.Count, expected: _servers.Length);
        _checkers.CheckFinalValues();
    }

    /// <summary>Sends all requests at once to a new cluster. It returns the IDs and the number of requests.</summary>
    public (IReadOnlyList<long> Ids, int Requests) RunWithoutFaults(int requestsPerServer)
    {
        _world.RunWithoutFaults(TimeSpan.Zero);
        var ids = RequestFromAll(requestsPerServer);
        _world.RunWithoutFaults(RecoveryDuration);
        _checkers.CheckFinalValues();
        return (ids, requestsPerServer * _servers.Length);
    }

    private List<long> RequestFromAll(int requestsPerServer)
    {
        List<long> ids = [];
        foreach (var server in _servers.SelectMany(server => Enumerable.Repeat(server, requestsPerServer)))
        {
            Request(server, ids);
        }

        _world.RunWithoutFaults(RequestDuration);
        return ids;
    }

    private void Request(int server, List<long> ids)
    {
        var highestIdBefore = _checkers.HighestId;
        _world.Request(server, new GetId(), response =>
        {
            if (response is IdIssued issued)
            {
                _checkers.OnIdReceived(issued.Id, highestIdBefore);
                ids.Add(issued.Id);
            }
        });
    }

    /// <summary>Forges a message that raises numbers. Forged commits and acknowledgments are not tolerated.</summary>
    private void ForgeMessage()
    {
        var number = _random.Chance(0.3) ? JumpLimiter.MaxNumber : _checkers.HighestId + JumpLimiter.MaxJump;
        var (view, id) = _random.Chance(0.3) ? (number, 0L) : (_checkers.HighestView + 1, number);
        var sender = (int)((view - 1) % _servers.Length) + 1;
        var receivers = _servers.Where(server => server != sender).ToList();
        Message message = _protocol switch
        {
            Protocol.Multicast => new Join(new Epoch(view, id), IsResponse: false),
            _ when id == 0 => new Prepare(view),
            _ => new UpdateId(view, id, sender, Requests: [], IsCommitted: false),
        };

        _world.Forge(sender, receivers[_random.Below(receivers.Count)], message);
    }

    private TimeSpan Milliseconds(double min, double max) =>
        _random.Between(TimeSpan.FromMilliseconds(min), TimeSpan.FromMilliseconds(max));
}
