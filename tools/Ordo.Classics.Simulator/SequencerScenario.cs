using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Primitives;

namespace Ordo.Classics.Simulator;

/// <summary>Runs the fixed sequencer with one to five servers, while clients request IDs in bursts.</summary>
/// <remarks>
/// Servers may lose their disks. In half of the runs, the last server is a foreign one that has no disk at all. The
/// sequencer keeps its disk, because its counter exists nowhere else.
/// </remarks>
internal sealed class SequencerScenario
{
    public const int Sequencer = 0;

    public const string UniqueIds = "No ID is issued twice";
    public const string DeliveryOrder = "Servers deliver in order";
    public const string Durability = "No acknowledged delivery is lost";
    public const string DeliveryBeforeResponse = "Live servers deliver before the response";
    public const string Progress = "Progress";

    private const int MaxBurst = 2 * ServerProgress.MaxInFlight;

    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(20);

    /// <summary>Enough for a resend that began during the faults to time out, and for the next one to finish.</summary>
    private static readonly TimeSpan RecoveryDuration = 3 * ServerProgress.ResendTimeout;

    private readonly SeededRandom _random;
    private readonly World<SequencerMessage> _world;
    private readonly Func<int, INode<SequencerMessage>, INode<SequencerMessage>> _decorate;
    private readonly int[] _servers;
    private readonly int? _foreignServer;

    /// <summary>The last ID that each server has acknowledged since it last lost its disk.</summary>
    private readonly Dictionary<int, long> _delivered;

    private long _lastResponse;
    private Phase _phase = Phase.Faults;

    private SequencerScenario(
        ulong seed,
        TextWriter? trace,
        Func<int, INode<SequencerMessage>, INode<SequencerMessage>> decorate
    )
    {
        _random = new SeededRandom(seed);
        _decorate = decorate;
        _servers = [.. Enumerable.Range(1, 1 + _random.Below(5))];
        _foreignServer = _random.Chance(0.5) ? _servers[^1] : null;
        _delivered = _servers.ToDictionary(server => server, _ => 0L);
        _world = new World<SequencerMessage>(
            _random,
            [Sequencer, .. _servers],
            CreateNode,
            ChannelKind.Unordered,
            trace
        )
        {
            OnStep = Observe,
            MayLoseDisk = LoseDiskIfServer,
        };
    }

    private enum Phase
    {
        Faults,
        Recovery,
        Healthy,
    }

    public static void Run(ulong seed, TextWriter? trace) => Run(seed, trace, (_, node) => node);

    /// <param name="decorate">Wraps each of Ordo's nodes, given its number. Tests use it to inject bugs.</param>
    public static void Run(
        ulong seed,
        TextWriter? trace,
        Func<int, INode<SequencerMessage>, INode<SequencerMessage>> decorate
    ) => new SequencerScenario(seed, trace, decorate).Run();

    private static void Check(bool condition, string invariant, Func<string> details)
    {
        if (!condition)
        {
            throw new InvariantViolationException(invariant, details());
        }
    }

    private void Run()
    {
        SendRequests();
        _world.RunWithFaults(FaultDuration);

        // Requests continue, because the sequencer notices an empty server only when it has something to send.
        _phase = Phase.Recovery;
        _world.RunWithoutFaults(RecoveryDuration);
        foreach (var (server, delivered) in _delivered)
        {
            Check(delivered >= _lastResponse, Progress, () =>
                $"Server {server} has delivered {delivered} of {_lastResponse} IDs, long after the last fault."
            );
        }

        _phase = Phase.Healthy;
        var responses = 0;
        for (var count = 0; count < MaxBurst; count++)
        {
            _world.Request(Sequencer, SequencerMessage.Request, _ => responses++);
        }

        _world.RunWithoutFaults(SequencerNode.AcknowledgmentTimeout / 2);
        Check(responses == MaxBurst, Progress, () => $"Only {responses} of {MaxBurst} final requests were answered.");
    }

    private void SendRequests()
    {
        if (_phase == Phase.Healthy)
        {
            return;
        }

        var burst = _phase == Phase.Faults && _random.Chance(0.1) ? 1 + _random.Below(MaxBurst) : 1;
        for (var count = 0; count < burst; count++)
        {
            _world.Request(Sequencer, SequencerMessage.Request, _ => { });
        }

        var maxPause = TimeSpan.FromSeconds(_phase == Phase.Faults ? 0.6 : 2);
        _world.After(_random.Between(TimeSpan.Zero, maxPause), SendRequests);
    }

    private INode<SequencerMessage> CreateNode(int number, IReadOnlyList<byte[]> records)
    {
        if (number == Sequencer)
        {
            var window = _random.Chance(0.2) ? 2 : ServerProgress.MaxInFlight;
            return _decorate(number, new SequencerNode(_servers, records, window));
        }

        if (number == _foreignServer)
        {
            _delivered[number] = 0;
            return new ForeignServer();
        }

        var server = new ServerNode(records);
        Check(server.Delivered >= _delivered[number], Durability, () =>
            $"Server {number} acknowledged {_delivered[number]}, but restarted at {server.Delivered}."
        );
        return _decorate(number, server);
    }

    private bool LoseDiskIfServer(int number)
    {
        if (number == Sequencer)
        {
            return false;
        }

        _delivered[number] = 0;
        return true;
    }

    private void Observe(int number, Effects<SequencerMessage> effects)
    {
        foreach (var (_, message) in effects.Messages)
        {
            if (message.Kind == SequencerMessageKind.Response)
            {
                ObserveResponse(message.Id);
            }
            else if (message.Kind == SequencerMessageKind.Acknowledgment)
            {
                ObserveAcknowledgment(number, message.Id);
            }
        }
    }

    private void ObserveResponse(long id)
    {
        Check(id > _lastResponse, UniqueIds, () => $"ID {id} was returned after ID {_lastResponse}.");
        _lastResponse = id;
        if (_phase == Phase.Healthy)
        {
            Check(_delivered.Values.Min() >= id, DeliveryBeforeResponse, () =>
                $"ID {id} was returned when the servers had delivered {string.Join(", ", _delivered.Values)}."
            );
        }
    }

    private void ObserveAcknowledgment(int server, long id)
    {
        // A foreign server acknowledges several IDs in one message.
        Check(id <= _delivered[server] + 1 || server == _foreignServer, DeliveryOrder, () =>
            $"Server {server} delivered {id} after {_delivered[server]}."
        );
        _delivered[server] = Math.Max(_delivered[server], id);
    }

    /// <summary>
    /// A server that mishandles reordering as the original does. It closes the connection of an early ID, and later
    /// acknowledges that ID together with the one that fills the gap. Unlike the original, it tolerates duplicates.
    /// </summary>
    private sealed class ForeignServer : INode<SequencerMessage>
    {
        private readonly HashSet<long> _received = [];
        private long _delivered;

        public Instant NextTick => Instant.Forever;

        public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
        {
            _received.Add(message.Id);
            if (message.Id <= _delivered)
            {
                effects.Send(from, SequencerMessage.Acknowledgment(message.Id));
            }
            else if (message.Id > _delivered + 1)
            {
                effects.Send(from, SequencerMessage.Unanswered(message.Id));
            }
            else
            {
                while (_received.Contains(_delivered + 1))
                {
                    _delivered++;
                }

                effects.Send(from, SequencerMessage.Acknowledgment(_delivered));
            }
        }

        public void Start(Instant now, Effects<SequencerMessage> effects) { }

        public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects) { }

        public void Tick(Instant now, Effects<SequencerMessage> effects) { }
    }
}
