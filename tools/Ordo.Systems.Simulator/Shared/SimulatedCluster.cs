using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Simulator.Shared;

/// <summary>How the simulated network treats the messages between two nodes.</summary>
internal enum NetworkChannelKind
{
    /// <summary>
    /// Each message has its own TCP connection. Messages overtake each other, and any one of them can be lost.
    /// </summary>
    Unordered,

    /// <summary>
    /// A pair of nodes shares one TCP connection. Messages arrive in order, and a loss breaks the connection. Both
    /// nodes learn of the break before they receive anything on the next connection.
    /// </summary>
    Fifo,
}

/// <summary>
/// Runs nodes in simulated time, through crashes, restarts, pauses, delays, reordering, lost messages and partitions.
/// The seed determines everything, so a failure can be replayed.
/// </summary>
/// <param name="random">The source of all decisions.</param>
/// <param name="nodeNumbers">The numbers that identify the nodes, such as 1, 2 and 3.</param>
/// <param name="createNode">Creates a node from its number and its persisted records.</param>
/// <param name="channelKind">How the network behaves.</param>
/// <param name="recording">Receives each step, if it is not null.</param>
internal sealed class SimulatedCluster<TMessage>(
    SeededRandom random,
    IReadOnlyList<int> nodeNumbers,
    Func<int, IReadOnlyList<byte[]>, INode<TMessage>> createNode,
    NetworkChannelKind channelKind,
    Recording? recording
)
    where TMessage : notnull
{
    private const int MaxScheduledEventsPerRun = 5_000_000;
    private const double MessageLossProbability = 0.005;
    private const double LongDelayProbability = 0.02;
    private const double CrashDuringStepProbability = 0.002;

    private readonly Dictionary<int, SimulatedHost> _hosts = nodeNumbers.ToDictionary(
        number => number,
        _ => new SimulatedHost()
    );
    private readonly PriorityQueue<Action, (long Microseconds, long Sequence)> _events = new();
    private readonly Dictionary<(int Low, int High), Connection> _connections = [];
    private readonly HashSet<(int From, int To)> _blockedLinks = [];
    private readonly Dictionary<long, (string ClientName, Action<TMessage> OnResponse)> _openRequests = [];
    private long _scheduledEventCount;
    private long _lastClientRequestNumber;
    private bool _faultsEnabled;

    public Instant Now { get; private set; }

    /// <summary>
    /// Lets checkers observe the run. The cluster calls it each time a node handles an input, with the node's ID and
    /// output. At that point, the node's records are on disk, but its messages have not been sent.
    /// </summary>
    public Action<int, Effects<TMessage>>? OnStep { get; set; }

    /// <summary>
    /// Decides whether a node that is about to restart may lose its disk. By default, no node loses its disk.
    /// </summary>
    public Func<int, bool> CanLoseDisk { get; set; } = _ => false;

    /// <summary>Decides whether a fault may crash a node now. By default, any node may crash at any time.</summary>
    public Func<int, bool> CanCrash { get; set; } = _ => true;

    /// <summary>Whether a node is notified of a failed connection only if the peer is down.</summary>
    public bool ReportsOnlyRefusedConnections { get; init; }

    /// <summary>Returns a running node, or null if it is down.</summary>
    public INode<TMessage>? GetNode(int number) => _hosts[number].Node;

    /// <summary>Starts all nodes at slightly different times, and injects faults for the given duration.</summary>
    public void StartNodesAndRunWithFaults(TimeSpan duration)
    {
        _faultsEnabled = true;
        foreach (var number in nodeNumbers)
        {
            ScheduleAfter(RandomMilliseconds(0, 500), () => StartNode(number));
        }

        ScheduleAfter(RandomMilliseconds(0, 1000), InjectFaultAndReschedule);
        RunFor(duration);
    }

    /// <summary>
    /// Ends all partitions, starts all nodes and runs without new faults. Progress can be checked afterward.
    /// </summary>
    public void HealAndRunWithoutFaults(TimeSpan duration)
    {
        if (_faultsEnabled)
        {
            recording?.AddNote(Now, "All faults end.");
        }

        _faultsEnabled = false;
        _blockedLinks.Clear();
        foreach (var number in nodeNumbers)
        {
            StartNode(number);
        }

        RunFor(duration);
    }

    public void ScheduleAfter(TimeSpan delay, Action action) => ScheduleAt(Now + delay, action);

    /// <summary>Sends a client request to a node. The callback is never called if the node does not respond.</summary>
    /// <param name="clientName">The name in a recording. By default, the clients are numbered.</param>
    public void SendRequest(int number, TMessage request, Action<TMessage> onResponse, string? clientName = null)
    {
        var client = Address.ForClient(++_lastClientRequestNumber);
        clientName ??= $"{client}";
        _openRequests[client.Number] = (clientName, onResponse);
        var sent = recording?.AddRequest(Now, clientName, request);
        ScheduleMessage(client, number, request, Now + RandomNetworkDelay(), sent);
    }

    /// <summary>Starts a node, unless it is running.</summary>
    public void StartNode(int number)
    {
        var host = _hosts[number];
        if (host.Node is not null)
        {
            return;
        }

        if (_faultsEnabled && random.NextBool(0.1) && CanLoseDisk(number))
        {
            recording?.AddFault(Now, number, StepKind.Fault, "loses its disk");
            host.PersistedRecords.Clear();
        }

        recording?.BeginStep(Now, number, StepKind.Start, "starts");
        var node = createNode(number, [.. host.PersistedRecords]);
        (host.Node, host.PausedUntil, host.TimerDueAt) = (node, Now, Instant.DistantFuture);
        StepNode(number, effects => node.Start(Now, effects));
    }

    /// <summary>Crashes a node now, and starts it again after the downtime.</summary>
    public void RestartNode(int number, TimeSpan downtime, bool losesDisk)
    {
        KillNode(number);
        if (losesDisk)
        {
            recording?.AddFault(Now, number, StepKind.Fault, "loses its disk");
            _hosts[number].PersistedRecords.Clear();
        }

        ScheduleAfter(downtime, () => StartNode(number));
    }

    /// <summary>Advances simulated time, and runs the events that become due.</summary>
    public void RunFor(TimeSpan duration)
    {
        var end = Now + duration;
        while (_events.TryPeek(out var action, out var due) && due.Microseconds <= end.Microseconds)
        {
            if (_scheduledEventCount > MaxScheduledEventsPerRun)
            {
                throw new InvariantViolationException(
                    "Progress",
                    $"The run needs more than {MaxScheduledEventsPerRun} events."
                );
            }

            _events.Dequeue();
            Now = new Instant(due.Microseconds);
            action();
        }

        Now = end;
    }

    private void InjectFaultAndReschedule()
    {
        if (!_faultsEnabled)
        {
            return;
        }

        var number = nodeNumbers[random.Next(nodeNumbers.Count)];
        switch (random.Next(10))
        {
            case < 3:
                CrashNodeAndScheduleRestart(number);
                break;
            case 3:
                nodeNumbers.Where(_ => random.NextBool(0.7)).ToList().ForEach(CrashNodeAndScheduleRestart);
                break;
            case 4:
                _hosts[number].PausedUntil = Instant.Max(
                    _hosts[number].PausedUntil,
                    Now + RandomMilliseconds(100, 2000)
                );
                recording?.AddFault(Now, number, StepKind.Fault, $"paused until {_hosts[number].PausedUntil}");
                break;
            case < 7:
                CreateNetworkPartition();
                break;
            default:
                recording?.AddNote(Now, "All links work.");
                _blockedLinks.Clear();
                break;
        }

        ScheduleAfter(RandomMilliseconds(50, 2000), InjectFaultAndReschedule);
    }

    /// <summary>Either splits the nodes into two groups, or blocks random links in one direction.</summary>
    private void CreateNetworkPartition()
    {
        _blockedLinks.Clear();
        var isSplit = random.NextBool(0.7);
        var group = nodeNumbers.Where(_ => random.NextBool(0.5)).ToHashSet();
        foreach (var (from, to) in nodeNumbers.SelectMany(from => nodeNumbers.Select(to => (from, to))))
        {
            if (from != to && (isSplit ? group.Contains(from) != group.Contains(to) : random.NextBool(0.3)))
            {
                _blockedLinks.Add((from, to));
            }
        }

        recording?.AddNote(Now, $"A partition blocks the links {string.Join(' ', _blockedLinks)}.");
    }

    private void CrashNodeAndScheduleRestart(int number)
    {
        if (_hosts[number].Node is null || !CanCrash(number))
        {
            return;
        }

        KillNode(number);
        ScheduleAfter(random.NextBool(0.5) ? RandomMilliseconds(1, 200) : RandomMilliseconds(200, 4000), () =>
            StartNode(number)
        );
    }

    /// <summary>
    /// Stops a node by either a process crash or a power failure. A crash closes the node's connections, so peers
    /// notice it. After a power failure, peers are not notified.
    /// </summary>
    private void KillNode(int number)
    {
        var isSilent = random.NextBool(0.3);
        recording?.AddFault(Now, number, StepKind.Crash, isSilent ? "loses power" : "crashes");
        _hosts[number].Node = null;
        if (!isSilent)
        {
            foreach (var peer in nodeNumbers.Where(peer => peer != number))
            {
                BreakConnection(number, peer, GetConnection(number, peer));
            }
        }
    }

    /// <summary>
    /// Gives a node one input, and then stores the records and sends the messages that the node produces. The node may
    /// crash before or after the records reach the disk.
    /// </summary>
    private void StepNode(int number, Action<Effects<TMessage>> input)
    {
        var host = _hosts[number];
        var effects = new Effects<TMessage>();
        input(effects);
        recording?.EndStep(host.Node!, effects);
        var crashes =
            _faultsEnabled && effects.RecordsToPersist.Count > 0 && random.NextBool(CrashDuringStepProbability);
        if (crashes && random.NextBool(0.5))
        {
            recording?.AddFault(Now, number, StepKind.Fault, "loses the effects of its last step");
            CrashNodeAndScheduleRestart(number);
            return;
        }

        if (effects.ReplacesEarlierRecords)
        {
            host.PersistedRecords.Clear();
        }

        host.PersistedRecords.AddRange(effects.RecordsToPersist);
        OnStep?.Invoke(number, effects);
        var sentCount = crashes ? random.Next(effects.OutgoingMessages.Count + 1) : effects.OutgoingMessages.Count;
        foreach (var (to, message) in effects.OutgoingMessages.Take(sentCount))
        {
            Send(number, to, message);
        }

        if (crashes)
        {
            CrashNodeAndScheduleRestart(number);
        }
        else
        {
            SetTimer(number);
        }
    }

    private void SetTimer(int number)
    {
        var host = _hosts[number];
        var node = host.Node!;
        var dueAt = Instant.Max(node.NextTickAt, Now);
        if (dueAt >= host.TimerDueAt)
        {
            return;
        }

        host.TimerDueAt = dueAt;
        ScheduleAt(dueAt, () => DeliverInputWhenUnpaused(number, new Input(node, Tick)));

        void Tick(Effects<TMessage> effects)
        {
            if (host.TimerDueAt <= Now)
            {
                host.TimerDueAt = Instant.DistantFuture;
            }

            if (node.NextTickAt <= Now)
            {
                recording?.BeginStep(Now, number, StepKind.Timer, "tick");
                node.Tick(Now, effects);
            }
        }
    }

    private void Send(int from, Address to, TMessage message)
    {
        var sent = recording?.OnSent(message);
        if (to.IsClient)
        {
            if (_openRequests.Remove(to.Number, out var request))
            {
                ScheduleAfter(RandomNetworkDelay(), () =>
                {
                    recording?.AddResponse(Now, request.ClientName, sent!);
                    request.OnResponse(message);
                });
            }

            return;
        }

        var receiver = (int)to.Number;
        var connection = GetConnection(from, receiver);
        var isLost =
            _blockedLinks.Contains((from, receiver)) || (_faultsEnabled && random.NextBool(MessageLossProbability));
        if (receiver != from && isLost)
        {
            recording?.AddLoss(Now, receiver, sent!);
            if (channelKind == NetworkChannelKind.Fifo)
            {
                BreakConnection(
                    from,
                    receiver,
                    connection,
                    detectionDelay: random.NextBool(0.5) ? RandomMilliseconds(0, 1500) : TimeSpan.Zero
                );
            }

            return;
        }

        var node = _hosts[receiver].Node;
        if (node is null || (channelKind == NetworkChannelKind.Fifo && connection.BelongsToEarlierProcess(this)))
        {
            recording?.AddLoss(Now, receiver, sent!);
            BreakConnection(from, receiver, connection);
            return;
        }

        if (Now < connection.BrokenUntil)
        {
            recording?.AddLoss(Now, receiver, sent!);
            return;
        }

        var arrival = Now + RandomNetworkDelay();
        if (channelKind == NetworkChannelKind.Fifo)
        {
            connection.Open(this);
            arrival = connection.ReserveArrivalTime(receiver, arrival);
        }

        ScheduleMessage(Address.ForNode(from), receiver, message, arrival, sent);
    }

    private void ScheduleMessage(Address from, int receiver, TMessage message, Instant arrival, SentMessage? sent)
    {
        var node = _hosts[receiver].Node;
        ScheduleAt(arrival, () => DeliverInputWhenUnpaused(receiver, new Input(node, Receive, sent)));

        void Receive(Effects<TMessage> effects)
        {
            recording?.BeginReceive(Now, receiver, sent!);
            node!.Receive(from, message, Now, effects);
        }
    }

    /// <summary>Reports a broken connection to both ends, after the messages that are already on their way.</summary>
    /// <param name="detectionDelay">How long it takes the nodes to notice. What they send until then is lost.</param>
    private void BreakConnection(int first, int second, Connection connection, TimeSpan detectionDelay = default)
    {
        if (Now < connection.BrokenUntil)
        {
            return;
        }

        var detectedAt = Now + detectionDelay + RandomNetworkDelay();
        if (channelKind == NetworkChannelKind.Fifo)
        {
            detectedAt = connection.BreakAndGetDetectionTime(detectedAt);
        }

        foreach (var (number, peer) in (ReadOnlySpan<(int, int)>)[(first, second), (second, first)])
        {
            // Look up the node only when the failure is detected. A node that has restarted by then must be notified
            // too, because its messages on the broken connection were also lost.
            ScheduleAt(detectedAt, () => DeliverInputWhenUnpaused(number, new Input(GetNode(number), Notify)));

            void Notify(Effects<TMessage> effects)
            {
                if (!ReportsOnlyRefusedConnections || GetNode(peer) is null)
                {
                    recording?.BeginStep(
                        Now,
                        number,
                        StepKind.Disconnect,
                        $"disconnected from {recording.GetName(peer)}"
                    );
                    GetNode(number)!.OnDisconnected(Address.ForNode(peer), Now, effects);
                }
            }
        }
    }

    /// <summary>
    /// Hands an input to a process. A paused process gets its inputs later, in the same order. The input is dropped if
    /// the process has crashed in the meantime.
    /// </summary>
    private void DeliverInputWhenUnpaused(int number, Input input)
    {
        var host = _hosts[number];
        host.PendingInputs.Enqueue(input);
        Drain();

        void Drain()
        {
            if (Now < host.PausedUntil)
            {
                ScheduleAt(host.PausedUntil, Drain);
                return;
            }

            while (host.PendingInputs.TryDequeue(out var next))
            {
                if (next.Node is not null && next.Node == host.Node)
                {
                    StepNode(number, next.Handle);
                }
                else if (next.Message is not null)
                {
                    recording?.AddLoss(Now, number, next.Message);
                }
            }
        }
    }

    private Connection GetConnection(int first, int second)
    {
        var key = (Math.Min(first, second), Math.Max(first, second));
        return _connections.TryGetValue(key, out var connection)
            ? connection
            : _connections[key] = new Connection(key.Item1, key.Item2);
    }

    private void ScheduleAt(Instant dueAt, Action action) =>
        _events.Enqueue(action, (dueAt.Microseconds, _scheduledEventCount++));

    private TimeSpan RandomNetworkDelay() =>
        _faultsEnabled && random.NextBool(LongDelayProbability)
            ? RandomMilliseconds(10, 1200)
            : RandomMilliseconds(0.05, 3);

    private TimeSpan RandomMilliseconds(double min, double max) =>
        random.NextInRange(TimeSpan.FromMilliseconds(min), TimeSpan.FromMilliseconds(max));

    /// <summary>A message, a timer or a broken connection for one process.</summary>
    /// <param name="Node">The process, or null if the node was down.</param>
    /// <param name="Message">The recorded message, if the input is one and the run is being recorded.</param>
    private sealed record Input(INode<TMessage>? Node, Action<Effects<TMessage>> Handle, SentMessage? Message = null);

    /// <summary>A machine with its disk, and the process that runs on it.</summary>
    private sealed class SimulatedHost
    {
        public List<byte[]> PersistedRecords { get; } = [];
        public Queue<Input> PendingInputs { get; } = [];
        public INode<TMessage>? Node { get; set; }
        public Instant PausedUntil { get; set; }
        public Instant TimerDueAt { get; set; }
    }

    /// <summary>
    /// The state of the TCP connection between two nodes. The state is updated only if the network is of the kind
    /// <see cref="NetworkChannelKind.Fifo"/>.
    /// </summary>
    private sealed class Connection(int low, int high)
    {
        private (INode<TMessage>?, INode<TMessage>?)? _connectedProcesses;
        private Instant _lastArrivalAtLowerNode;
        private Instant _lastArrivalAtHigherNode;

        /// <summary>
        /// The time at which both nodes detect the most recent failure of this connection. The nodes cannot reconnect
        /// before that time.
        /// </summary>
        public Instant BrokenUntil { get; private set; }

        public bool BelongsToEarlierProcess(SimulatedCluster<TMessage> cluster) =>
            low != high
            && _connectedProcesses is { } processes
            && processes != (cluster.GetNode(low), cluster.GetNode(high));

        public void Open(SimulatedCluster<TMessage> cluster) =>
            _connectedProcesses = (cluster.GetNode(low), cluster.GetNode(high));

        /// <summary>Delays a message so that it does not overtake an earlier one.</summary>
        public Instant ReserveArrivalTime(int receiver, Instant earliest)
        {
            ref var last = ref receiver == low ? ref _lastArrivalAtLowerNode : ref _lastArrivalAtHigherNode;
            last = Instant.Max(last, earliest);
            return last;
        }

        /// <summary>Breaks the connection, and returns the time at which both nodes detect the failure.</summary>
        public Instant BreakAndGetDetectionTime(Instant earliest)
        {
            _connectedProcesses = null;
            BrokenUntil = Instant.Max(ReserveArrivalTime(low, earliest), ReserveArrivalTime(high, earliest));
            _lastArrivalAtLowerNode = _lastArrivalAtHigherNode = BrokenUntil;
            return BrokenUntil;
        }
    }
}
