using System.Globalization;
using System.Threading.Channels;
using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.RegistryMode;
using Ordo.Chord.Transport;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Chord.Node;

/// <summary>Drives the nodes of one address by one loop, which alone calls the machines.</summary>
/// <remarks>
/// Messages, clients' operations and the time come in through one bounded channel; effects go to the links and to those
/// who wait.
/// </remarks>
internal sealed class NodeHost : IAsyncDisposable
{
    /// <summary>
    /// How many inputs may wait for the loop, some hundredths of a second's work; beyond it calls and streams wait.
    /// </summary>
    private const int MaxQueuedEvents = 4096;

    /// <summary>How many inputs are taken before their effects leave.</summary>
    private const int MaxEventsPerStep = 1024;

    /// <summary>How long a join may fail before a word is said about it.</summary>
    private static readonly TimeSpan JoinWarningDelay = TimeSpan.FromSeconds(2);

    private readonly Channel<HostEvent> _events = Channel.CreateBounded<HostEvent>(
        new BoundedChannelOptions(MaxQueuedEvents) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );
    private readonly Dictionary<(RingId Node, ulong RequestId), OperationSubmitted> _pendingOperations = [];
    private readonly Queue<Core.Envelope> _messagesBetweenLocalNodes = new();
    private readonly List<ChordNode> _nodes = [];
    private readonly DepartedLegacyNodeRanges _departedLegacyRanges = new();
    private readonly TaskCompletionSource _eventLoopExitSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _allNodesJoinedSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _allNodesLeftSource = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerLinkPool _peerLinks;
    private readonly LegacyProtocolForwarder _legacyForwarder;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private readonly Action<string> _print;
    private readonly Action<string> _warn;
    private Task _eventLoopTask = Task.CompletedTask;
    private Instant _timerDueAt = Instant.DistantFuture;
    private volatile bool _hasTimerFired;
    private string? _lastReportedJoinError;
    private Instant? _joinFailingSince;

    /// <summary>A host without nodes; <see cref="Start"/> gives it some.</summary>
    /// <param name="print">Gets the lines for standard output; it must not wait.</param>
    /// <param name="warn">Gets what goes wrong with other nodes, a line each.</param>
    public NodeHost(
        ChordOptions options,
        HostAndPort address,
        TimeProvider clock,
        Action<string> print,
        Action<string> warn
    )
    {
        Options = options;
        Address = address.ToString();
        _clock = clock;
        _print = print;
        _warn = warn;
        _peerLinks = new PeerLinkPool(
            FormatRingSettings(options),
            lostAddress => _ = EnqueueEventUnlessStoppedAsync(new ConnectionLost(lostAddress)),
            warn
        );
        _legacyForwarder = new LegacyProtocolForwarder(options, envelope =>
            _ = EnqueueEventUnlessStoppedAsync(new LegacyReplyPosted(envelope))
        );
        _timer = clock.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>How the ring is kept. In a registry's ring it is known once an id is.</summary>
    public ChordOptions Options { get; }

    /// <summary>Where the host is reached, as all its nodes say it.</summary>
    public string Address { get; }

    /// <summary>Ends when the loop does: with what broke it, if something did.</summary>
    public Task EventLoopExitTask => _eventLoopExitSource.Task;

    /// <summary>Ends when all nodes have come onto their ring; cancelled when the loop ends before.</summary>
    public Task AllNodesJoinedTask => _allNodesJoinedSource.Task;

    /// <summary>Ends when all nodes have left their ring in order; cancelled when the loop ends before.</summary>
    public Task AllNodesLeftTask => _allNodesLeftSource.Task;

    /// <summary>How many times the loop has turned.</summary>
    public long EventLoopStepCount { get; private set; }

    /// <summary>How many links to other addresses are open.</summary>
    public int OpenLinkCount => _peerLinks.Count;

    /// <summary>What a node says of its ring: only those of the same kind speak to each other.</summary>
    public static string FormatRingSettings(ChordOptions options) =>
        $"{options.IdSpace.Bits}/{(options.IdSpace.HashAlgorithm == KeyHashAlgorithm.Sha1 ? "sha1" : "adler32")}/{options.ReplicationFactor}";

    public void Start(IEnumerable<ChordNode> nodes)
    {
        _nodes.AddRange(nodes);
        _eventLoopTask = Task.Run(RunEventLoopAsync);
    }

    /// <summary>A client's operation.</summary>
    /// <exception cref="RpcException">UNAVAILABLE: the host has ended, and the operation was not begun.</exception>
    public async Task<OperationOutcome> SubmitOperationAsync(
        OperationKind kind,
        string key,
        string? text,
        CancellationToken cancellation
    )
    {
        var completion = new TaskCompletionSource<OperationOutcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        await EnqueueEventAsync(new OperationSubmitted(kind, key, text, completion), cancellation);
        return await completion.Task.WaitAsync(cancellation);
    }

    /// <summary>Something that needs the machines, done by the loop.</summary>
    /// <exception cref="RpcException">UNAVAILABLE: the host has ended, and nothing was done.</exception>
    public async Task<T> InvokeOnEventLoopAsync<T>(
        Func<IReadOnlyList<ChordNode>, Instant, T> action,
        CancellationToken cancellation = default
    )
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        await EnqueueEventAsync(
            new ActionPosted(
                now => completion.SetResult(action(_nodes, now)),
                () => completion.SetException(CreateStoppedError())
            ),
            cancellation
        );
        return await completion.Task.WaitAsync(cancellation);
    }

    /// <summary>
    /// Gives the one node of this host the place of its new id from a registry; what it held goes to its owners.
    /// </summary>
    public Task ReplaceNodeWithNewIdAsync(NodeRef newSelf) =>
        InvokeOnEventLoopAsync(
            (_, now) =>
            {
                var previous = _nodes[0];
                DrainOutbox(previous);
                FailPendingOperations();
                var node = new ChordNode(
                    Options,
                    newSelf,
                    new SeededRandom((ulong)newSelf.Id.HighBits ^ (ulong)now.Microseconds)
                );
                node.ImportLegacyEntries(now, [.. previous.Store.GetAll()]);
                _nodes[0] = node;
                return true;
            }
        );

    /// <summary>Gives the one node of this host the table of its registry.</summary>
    public Task ApplyRegistryTableAsync(
        RegistryView table,
        IReadOnlySet<string> legacyAddresses,
        IReadOnlyCollection<NodeRef> unreachable,
        CancellationToken cancellation
    ) =>
        InvokeOnEventLoopAsync(
            (nodes, now) =>
            {
                _departedLegacyRanges.OnRegistryTableChanged(
                    now,
                    _legacyForwarder.RegistryView,
                    _legacyForwarder.LegacyAddresses,
                    table
                );
                _legacyForwarder.UpdateRegistryView(table, legacyAddresses);
                nodes[0].ApplyRegistryTable(now, table.Predecessor, table.OtherNodes, legacyAddresses, unreachable);
                return true;
            },
            cancellation
        );

    /// <summary>
    /// Takes what a classic node that has left saves here on its way out: it names the place instead of the key.
    /// </summary>
    /// <returns>
    /// Whether the place had no text; null when no such node has left, and the key is an ordinary one.
    /// </returns>
    public async Task<bool?> ImportKeyFromDepartedNodeAsync(string key, string text, CancellationToken cancellation)
    {
        var isNumber =
            int.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number < 1L << Math.Min(Options.IdSpace.Bits, IdSpace.MaxLegacyBits);
        return isNumber && Options.UsesRegistry
            ? await InvokeOnEventLoopAsync(
                (nodes, now) =>
                    ImportKeyFromDepartedNode(
                        nodes[0],
                        now,
                        new EntryName(Options.IdSpace.NumberToId(number), null),
                        text
                    ),
                cancellation
            )
            : null;
    }

    /// <summary>Begins to leave the ring; <see cref="AllNodesLeftTask"/> says when it is done.</summary>
    public Task BeginLeaveAsync() =>
        InvokeOnEventLoopAsync(
            (nodes, now) =>
            {
                foreach (var node in nodes)
                {
                    node.Leave(now);
                }

                return true;
            }
        );

    /// <summary>Takes a message of another node; waits while the loop has too much to do.</summary>
    /// <param name="to">The node of this host that it is for.</param>
    /// <param name="isLarge">Whether to wait until the loop has it, so that large ones do not pile up.</param>
    /// <exception cref="RpcException">UNAVAILABLE: the host has ended.</exception>
    public async ValueTask EnqueueReceivedMessageAsync(
        NodeRef from,
        RingId to,
        RingMessage message,
        bool isLarge,
        CancellationToken cancellation
    )
    {
        var processed = isLarge ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : null;
        await EnqueueEventAsync(new MessageReceived(from, to, message, processed), cancellation);
        if (processed is not null)
        {
            await processed.Task.WaitAsync(cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _events.Writer.TryComplete();
        await _eventLoopTask;
        await _timer.DisposeAsync();
        await _peerLinks.DisposeAsync();
        _legacyForwarder.Dispose();
    }

    private static RpcException CreateStoppedError() =>
        new(new Status(StatusCode.Unavailable, "this node is ending: ask another one"));

    private async ValueTask EnqueueEventAsync(HostEvent hostEvent, CancellationToken cancellation)
    {
        try
        {
            await _events.Writer.WriteAsync(hostEvent, cancellation);
        }
        catch (ChannelClosedException)
        {
            throw CreateStoppedError();
        }
    }

    /// <summary>Has the loop take something that nobody waits for.</summary>
    private async Task EnqueueEventUnlessStoppedAsync(HostEvent hostEvent)
    {
        try
        {
            await _events.Writer.WriteAsync(hostEvent);
        }
        catch (ChannelClosedException)
        {
            // The node has ended, and whatever this was about with it.
        }
    }

    private void OnTimer()
    {
        _hasTimerFired = true;
        _events.Writer.TryWrite(TimerFired.Instance); // Where there is no room the loop is awake.
    }

    private async Task RunEventLoopAsync()
    {
        try
        {
            do
            {
                RunEventLoopStep();
            } while (await _events.Reader.WaitToReadAsync());
            _eventLoopExitSource.SetResult();
        }
        catch (Exception exception)
        {
            // An invariant of the machine does not hold: nothing it says from now on may be believed, and the process
            // is to end with this.
            _eventLoopExitSource.SetException(exception);
        }
        finally
        {
            _events.Writer.TryComplete();
            AbandonPendingWork();
        }
    }

    private bool? ImportKeyFromDepartedNode(ChordNode node, Instant now, EntryName name, string text)
    {
        if (
            !_departedLegacyRanges.CoversKeyId(now, name.KeyId)
            || !node.OwnedRange.Owns(name.KeyId)
            || node.State != NodeState.Member
        )
        {
            return null;
        }

        var previous = node.Store.Find(name);
        if (previous is { IsTombstone: false })
        {
            return false;
        }

        PrintIfSaveOperation(OperationKind.PutIfAbsent, Options.IdSpace.FormatId(name.KeyId));
        node.ImportLegacyEntries(
            now,
            [
                StoreEntry.CreateNextVersion(
                    previous,
                    name,
                    text,
                    (ulong)Random.Shared.NextInt64() | 1,
                    node.Store.MaxPurgedVersionCounter
                ),
            ]
        );
        return true;
    }

    /// <summary>Nobody waits for a loop that has ended.</summary>
    private void AbandonPendingWork()
    {
        _allNodesJoinedSource.TrySetCanceled();
        _allNodesLeftSource.TrySetCanceled();
        FailPendingOperations();
        while (_events.Reader.TryRead(out var hostEvent))
        {
            switch (hostEvent)
            {
                case MessageReceived received:
                    received.ProcessedSignal?.SetResult();
                    break;
                case OperationSubmitted submitted:
                    submitted.OutcomeSource.SetException(CreateStoppedError());
                    break;
                case ActionPosted posted:
                    posted.OnAbandoned();
                    break;
            }
        }
    }

    /// <summary>Ends the operations that the machine will not end any more.</summary>
    private void FailPendingOperations()
    {
        foreach (var ((_, requestId), submitted) in _pendingOperations)
        {
            var isWrite = submitted.Kind.IsWrite();
            submitted.OutcomeSource.TrySetResult(
                new OperationOutcome(
                    requestId,
                    OutcomeKind.Unknown,
                    null,
                    null,
                    [],
                    $"the node has ended meanwhile: {(isWrite ? "look whether it was done" : "ask another one")}"
                )
            );
        }

        _pendingOperations.Clear();
    }

    private void RunEventLoopStep()
    {
        var now = Now();
        EventLoopStepCount++;
        for (var count = 0; count < MaxEventsPerStep && _events.Reader.TryRead(out var hostEvent); count++)
        {
            // What waited here while the process stood still is judged by the time at which it is taken up.
            now = Now();
            HandleEvent(hostEvent, now);
        }

        foreach (var node in _nodes)
        {
            if (node.NextTickAt <= now)
            {
                node.Tick(now);
            }
        }

        DrainOutboxes(now);
        SetTimer(now);
        UpdateJoinAndLeaveStatus();
    }

    /// <summary>
    /// A ring in motion sends a node away once or twice, which is nobody's concern; what lasts is told, once.
    /// </summary>
    private void WarnIfJoinErrorPersists(string error)
    {
        _joinFailingSince ??= Now();
        if (error != _lastReportedJoinError && Now() - _joinFailingSince.Value > JoinWarningDelay)
        {
            _lastReportedJoinError = error;
            _warn($"not on the ring yet: {error}; trying again");
        }
    }

    /// <summary>Tells those who wait for all nodes to have come or gone, and what keeps them from coming.</summary>
    private void UpdateJoinAndLeaveStatus()
    {
        if (!_allNodesJoinedSource.Task.IsCompleted)
        {
            if (_nodes.TrueForAll(node => node.State == NodeState.Member))
            {
                _allNodesJoinedSource.SetResult();
            }
            else if (_nodes.Find(node => node.JoinError is not null)?.JoinError is { } error)
            {
                WarnIfJoinErrorPersists(error);
            }
        }

        if (!_allNodesLeftSource.Task.IsCompleted && _nodes.TrueForAll(node => node.State == NodeState.Left))
        {
            _allNodesLeftSource.SetResult();
        }
    }

    private void HandleEvent(HostEvent hostEvent, Instant now)
    {
        switch (hostEvent)
        {
            case MessageReceived received:
                PrintIfSaveOperation((received.Message as Operation)?.Kind, (received.Message as Operation)?.Key);
                DispatchMessage(received.From, received.TargetNodeId, received.Message, now);
                received.ProcessedSignal?.SetResult();
                break;
            case OperationSubmitted submitted:
                PrintIfSaveOperation(submitted.Kind, submitted.Key);
                SubmitOperation(submitted, now);
                break;
            case LegacyReplyPosted { Envelope: var envelope }:
                // Another node takes from this one what this one says in its own name.
                Send(envelope.To.Address == Address ? envelope : envelope with { From = _nodes[0].Self });
                break;
            case ConnectionLost lost:
                foreach (var node in _nodes)
                {
                    node.OnConnectionLost(now, lost.Address);
                }

                break;
            case ActionPosted posted:
                posted.Action(now);
                break;
        }
    }

    private void SubmitOperation(OperationSubmitted submitted, Instant now)
    {
        var node = FindClosestPrecedingLocalNode(Options.IdSpace.HashKey(submitted.Key));
        var requestId = node.SubmitOperation(now, submitted.Kind, submitted.Key, submitted.Text);
        _pendingOperations.Add((node.Self.Id, requestId), submitted);
    }

    /// <summary>Each node that a request to save passes says so.</summary>
    private void PrintIfSaveOperation(OperationKind? kind, string? key)
    {
        if (kind is OperationKind.PutIfAbsent or OperationKind.Put)
        {
            _print($"Save id {LineSanitizer.Sanitize(key!)}");
        }
    }

    /// <summary>The node of this host that lies nearest before a place.</summary>
    private ChordNode FindClosestPrecedingLocalNode(RingId id)
    {
        var nearest = _nodes[0];
        foreach (var node in _nodes)
        {
            if (id - node.Self.Id < id - nearest.Self.Id)
            {
                nearest = node;
            }
        }

        return nearest;
    }

    private void DispatchMessage(NodeRef from, RingId to, RingMessage message, Instant now)
    {
        if (FindTargetNode(to, message) is { } node)
        {
            node.Receive(now, from, message);
            return;
        }

        if (message is RingRequest request)
        {
            Send(new Core.Envelope(new NodeRef(to, Address), from, new NotOnRingResponse(request.RequestId)));
        }
    }

    /// <summary>
    /// The node that a message is for; place zero, if no node's own, is any on the ring, for who knows only the
    /// address.
    /// </summary>
    private ChordNode? FindTargetNode(RingId to, RingMessage message)
    {
        var exact = _nodes.Find(node => node.Self.Id == to);
        var acceptsAnyNode = to == RingId.Zero && message is RingRequest && exact is not { State: NodeState.Member };
        return acceptsAnyNode ? _nodes.Find(node => node.State == NodeState.Member) ?? exact : exact;
    }

    /// <summary>
    /// Takes the effects of all nodes, until there are none: nodes of one host speak to each other here.
    /// </summary>
    private void DrainOutboxes(Instant now)
    {
        do
        {
            while (_messagesBetweenLocalNodes.TryDequeue(out var envelope))
            {
                DispatchMessage(envelope.From, envelope.To.Id, envelope.Message, now);
            }

            foreach (var node in _nodes)
            {
                DrainOutbox(node);
            }
        } while (_messagesBetweenLocalNodes.Count > 0);
    }

    private void DrainOutbox(ChordNode node)
    {
        foreach (var envelope in node.Outbox.Messages)
        {
            Send(envelope);
        }

        foreach (var outcome in node.Outbox.Outcomes)
        {
            if (_pendingOperations.Remove((node.Self.Id, outcome.RequestId), out var submitted))
            {
                submitted.OutcomeSource.TrySetResult(outcome);
            }
        }

        node.Outbox.Clear();
    }

    private void Send(Core.Envelope envelope)
    {
        if (envelope.To.Address == Address)
        {
            _messagesBetweenLocalNodes.Enqueue(envelope);
        }
        else if (_legacyForwarder.LegacyAddresses.Contains(envelope.To.Address))
        {
            _legacyForwarder.ForwardOrRespond(envelope);
        }
        else
        {
            _peerLinks.Send(envelope);
        }
    }

    private void SetTimer(Instant now)
    {
        var due = Instant.DistantFuture;
        foreach (var node in _nodes)
        {
            due = Instant.Min(due, node.NextTickAt);
        }

        if (due != _timerDueAt || _hasTimerFired)
        {
            // The system's timers may fire a moment early: it is set again then.
            (_timerDueAt, _hasTimerFired) = (due, false);
            var delay =
                TimeSpan.FromMicroseconds(Math.Max(0, (due - now).TotalMicroseconds)) + TimeSpan.FromMilliseconds(1);
            _timer.Change(due == Instant.DistantFuture ? Timeout.InfiniteTimeSpan : delay, Timeout.InfiniteTimeSpan);
        }
    }

    private Instant Now() => new((long)(_clock.GetTimestamp() * 1e6 / _clock.TimestampFrequency));
}
