using System.Threading.Channels;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Transport;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>Runs the virtual nodes of one address on an event loop. Only that loop may access the nodes.</summary>
/// <remarks>
/// Messages, client operations and timer events arrive through one bounded channel. After each step, the host sends the
/// nodes' messages and completes the finished operations.
/// </remarks>
internal sealed class NodeHost : IAsyncDisposable
{
    /// <summary>
    /// The capacity of the event queue. Processing a full queue takes tens of milliseconds. Callers wait while the
    /// queue is full.
    /// </summary>
    private const int MaxQueuedEvents = 4096;

    /// <summary>
    /// The maximum number of events that the event loop processes before it sends the nodes' outgoing messages.
    /// </summary>
    private const int MaxEventsPerStep = 1024;

    /// <summary>How long a join must keep failing before a warning is logged.</summary>
    private static readonly TimeSpan JoinWarningDelay = TimeSpan.FromSeconds(2);

    private readonly Channel<HostEvent> _events = Channel.CreateBounded<HostEvent>(
        new BoundedChannelOptions(MaxQueuedEvents) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );
    private readonly Dictionary<(RingId Node, ulong RequestId), OperationSubmitted> _pendingOperations = [];
    private readonly Queue<Core.Envelope> _messagesBetweenLocalNodes = new();
    private readonly List<ChordNode> _nodes = [];
    private readonly TaskCompletionSource _eventLoopExitSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _allNodesJoinedSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _allNodesLeftSource = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerLinkPool _peerLinks;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private readonly Action<string> _print;
    private readonly Action<string> _warn;
    private Task _eventLoopTask = Task.CompletedTask;
    private Instant _timerDueAt = Instant.DistantFuture;
    private volatile bool _hasTimerFired;
    private string? _lastReportedJoinError;
    private Instant? _joinFailingSince;

    /// <summary>Creates an empty host. Call <see cref="Start"/> to add its nodes.</summary>
    /// <param name="print">Receives lines for standard output. It must not block.</param>
    /// <param name="warn">Receives one-line warnings about other nodes.</param>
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
        _timer = clock.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ChordOptions Options { get; }

    /// <summary>The address that all nodes of this host advertise.</summary>
    public string Address { get; }

    /// <summary>Completes when the event loop stops, and faults if the loop failed.</summary>
    public Task EventLoopExitTask => _eventLoopExitSource.Task;

    /// <summary>
    /// Completes when all nodes have joined. The host cancels this task if the event loop stops first.
    /// </summary>
    public Task AllNodesJoinedTask => _allNodesJoinedSource.Task;

    /// <summary>Completes when all nodes have left. The host cancels this task if the event loop stops first.</summary>
    public Task AllNodesLeftTask => _allNodesLeftSource.Task;

    public long EventLoopStepCount { get; private set; }

    /// <summary>How many connections to other hosts are open.</summary>
    public int OpenLinkCount => _peerLinks.Count;

    /// <summary>
    /// Formats the ID length, hash algorithm and replication factor, for example as <c>160/sha1/3</c>. Two nodes can
    /// communicate only if these settings match.
    /// </summary>
    public static string FormatRingSettings(ChordOptions options) =>
        $"{options.IdSpace.Bits}/{(options.IdSpace.HashAlgorithm == KeyHashAlgorithm.Sha1 ? "sha1" : "adler32")}/"
        + $"{options.ReplicationFactor}";

    public void Start(IEnumerable<ChordNode> nodes)
    {
        _nodes.AddRange(nodes);
        _eventLoopTask = Task.Run(RunEventLoopAsync);
    }

    /// <summary>Submits a client's operation and waits for its outcome.</summary>
    /// <exception cref="RpcException">The host stopped before the operation started (UNAVAILABLE).</exception>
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

    /// <summary>Runs a function on the event loop, where it can safely access the nodes.</summary>
    /// <exception cref="RpcException">The host stopped before the function ran (UNAVAILABLE).</exception>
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
    /// Replaces this host's only node after the registry has assigned a new ID. The new node inherits the entries and
    /// later moves them to their owners.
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
                node.ImportEntries(now, [.. previous.Store.GetAll()]);
                _nodes[0] = node;
                return true;
            }
        );

    /// <summary>Applies the registry's table to this host's only node.</summary>
    public Task ApplyRegistryTableAsync(RegistryView table, CancellationToken cancellation) =>
        InvokeOnEventLoopAsync(
            (nodes, now) =>
            {
                nodes[0].ApplyRegistryTable(now, table.Predecessor, table.OtherNodes);
                return true;
            },
            cancellation
        );

    /// <summary>Starts to leave the ring. Await <see cref="AllNodesLeftTask"/> for completion.</summary>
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

    /// <summary>Queues a message from another node, waiting while the queue is full.</summary>
    /// <param name="to">The ID of the local node that should receive it.</param>
    /// <param name="isLarge">
    /// Whether to wait until the event loop has processed the message, so that large messages do not accumulate.
    /// </param>
    /// <exception cref="RpcException">The host has stopped (UNAVAILABLE).</exception>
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
    }

    private static RpcException CreateStoppedError() =>
        new(new Status(StatusCode.Unavailable, "this node is stopping. Try another node"));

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

    private async Task EnqueueEventUnlessStoppedAsync(HostEvent hostEvent)
    {
        try
        {
            await _events.Writer.WriteAsync(hostEvent);
        }
        catch (ChannelClosedException)
        {
            // The host has stopped, so the event no longer matters.
        }
    }

    private void OnTimer()
    {
        _hasTimerFired = true;

        // This event only wakes the event loop. A failed write is harmless, because a full queue wakes the loop too.
        _events.Writer.TryWrite(TimerFired.Instance);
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
            // An invariant is broken, so the nodes' state cannot be trusted. This exception ends the process.
            _eventLoopExitSource.SetException(exception);
        }
        finally
        {
            _events.Writer.TryComplete();
            AbandonPendingWork();
        }
    }

    /// <summary>Releases every caller that is still waiting after the event loop has stopped.</summary>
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

    /// <summary>Completes all pending operations with an unknown outcome.</summary>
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
                    $"the node has stopped. {(isWrite ? "Check whether the write was applied" : "Try another node")}"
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
            // Read the clock for every event. After a process pause, a stale time would make an expired lease look
            // valid.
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
    /// Logs a warning once joining has been failing for <see cref="JoinWarningDelay"/>. Brief failures are normal while
    /// the ring changes. The same error is not logged twice in a row.
    /// </summary>
    private void WarnIfJoinErrorPersists(string error)
    {
        _joinFailingSince ??= Now();
        if (error != _lastReportedJoinError && Now() - _joinFailingSince.Value > JoinWarningDelay)
        {
            _lastReportedJoinError = error;
            _warn($"could not join the ring: {error}. Retrying.");
        }
    }

    /// <summary>Signals when all nodes have joined or left, and reports join errors.</summary>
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

    /// <summary>
    /// Prints "Save id" and the key if the operation stores a value. As in the original project, every node on the
    /// path of a save request prints this line.
    /// </summary>
    private void PrintIfSaveOperation(OperationKind? kind, string? key)
    {
        if (kind is OperationKind.PutIfAbsent or OperationKind.Put)
        {
            _print($"Save id {LineSanitizer.Sanitize(key!)}");
        }
    }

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
    /// Finds the local node that should receive a message. A sender uses target ID zero if it knows only this host's
    /// address. Any local node that is in the ring can handle such a request.
    /// </summary>
    private ChordNode? FindTargetNode(RingId to, RingMessage message)
    {
        var exact = _nodes.Find(node => node.Self.Id == to);
        var acceptsAnyNode = to == RingId.Zero && message is RingRequest && exact is not { State: NodeState.Member };
        return acceptsAnyNode ? _nodes.Find(node => node.State == NodeState.Member) ?? exact : exact;
    }

    /// <summary>Drains all outboxes, and repeats until no messages between local nodes remain.</summary>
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
            // A system timer can fire slightly early, so it is set again even if the due time has not changed.
            (_timerDueAt, _hasTimerFired) = (due, false);
            var delay =
                TimeSpan.FromMicroseconds(Math.Max(0, (due - now).TotalMicroseconds)) + TimeSpan.FromMilliseconds(1);
            _timer.Change(due == Instant.DistantFuture ? Timeout.InfiniteTimeSpan : delay, Timeout.InfiniteTimeSpan);
        }
    }

    private Instant Now() => new((long)(_clock.GetTimestamp() * 1e6 / _clock.TimestampFrequency));
}
