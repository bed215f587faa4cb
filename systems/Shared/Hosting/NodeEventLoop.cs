using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Storage;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>The event loop that owns one node. Network code posts its inputs and sends its outputs.</summary>
/// <remarks>
/// The loop handles all waiting inputs as one batch, so that one flush covers all of them (group commit).
/// </remarks>
/// <param name="node">The state machine.</param>
/// <param name="journal">Stores the node's records. It is null for a node that persists nothing.</param>
/// <param name="send">Handles a message for a node or the host. It runs on the loop and must not block.</param>
/// <param name="print">Prints a console line. It runs on the loop and must not block.</param>
internal sealed class NodeEventLoop<TMessage>(
    INode<TMessage> node,
    Journal? journal,
    Action<Address, TMessage> send,
    Action<string> print
)
{
    private const int MaxQueuedInputs = 4096;

    /// <summary>
    /// Caps the timer's delay, because .NET timers reject very long delays. Waking early is harmless.
    /// </summary>
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromHours(1);

    private readonly Channel<Action<Instant>> _inputs = Channel.CreateBounded<Action<Instant>>(
        new BoundedChannelOptions(MaxQueuedInputs) { SingleReader = true }
    );
    private readonly Effects<TMessage> _effects = new();
    private readonly long _startTimestamp = Stopwatch.GetTimestamp();

    /// <summary>
    /// The client requests that await a response. The dictionary needs no limit of its own, because each connection has
    /// at most one entry and the listeners limit the number of connections.
    /// </summary>
    private readonly ConcurrentDictionary<Address, TaskCompletionSource<TMessage>> _responseWaitersByClient = new();
    private long _lastClientRequestNumber;
    private Instant _timerDueAt = Instant.DistantFuture;

    private Instant Now => default(Instant) + Stopwatch.GetElapsedTime(_startTimestamp);

    /// <summary>Posts a message to the node. It waits while the queue is full.</summary>
    public ValueTask PostMessageAsync(Address from, TMessage message, CancellationToken cancellation)
    {
        MessageCounter.Increment();
        return _inputs.Writer.WriteAsync(now => node.Receive(from, message, now, _effects), cancellation);
    }

    /// <summary>Posts a client's request to the node, and returns the node's response.</summary>
    /// <remarks>Cancellation only ends the wait. The request may still take effect.</remarks>
    public async Task<TMessage> SubmitRequestAsync(TMessage request, CancellationToken cancellation)
    {
        var client = Address.ForClient(Interlocked.Increment(ref _lastClientRequestNumber));
        var response = new TaskCompletionSource<TMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _responseWaitersByClient[client] = response;
        try
        {
            await PostMessageAsync(client, request, cancellation);
            return await response.Task.WaitAsync(cancellation);
        }
        finally
        {
            _responseWaitersByClient.TryRemove(client, out _);
        }
    }

    /// <summary>Reports a connection that broke or could not be opened. It waits while the queue is full.</summary>
    public ValueTask PostDisconnectAsync(Address peer, CancellationToken cancellation) =>
        _inputs.Writer.WriteAsync(now => node.OnDisconnected(peer, now, _effects), cancellation);

    /// <summary>Runs the node until the caller stops it.</summary>
    /// <exception cref="CommandException">The node's records could not be written.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        // TryWrite drops the wake-up if the queue is full. That is harmless, because the loop checks the node's timeout
        // after every batch.
        await using var timer = new Timer(_ => _inputs.Writer.TryWrite(_ => _timerDueAt = Instant.DistantFuture));
        node.Start(Now, _effects);
        while (true)
        {
            if (node.NextTickAt <= Now)
            {
                node.Tick(Now, _effects);
            }

            ApplyEffects();
            SetTimer(timer);
            await _inputs.Reader.WaitToReadAsync(stop);
            for (var count = 0; count < MaxQueuedInputs && _inputs.Reader.TryRead(out var input); count++)
            {
                input(Now);
            }
        }
    }

    private void ApplyEffects()
    {
        if (_effects.RecordsToPersist.Count > 0 || _effects.ReplacesEarlierRecords)
        {
            try
            {
                journal!.WriteBatch(_effects.RecordsToPersist, _effects.ReplacesEarlierRecords);
            }
            catch (Exception error) when (error is IOException or WalFailedException)
            {
                throw new CommandException(
                    $"The server is stopping, because it cannot write its state: {error.Message}"
                );
            }
        }

        foreach (var line in _effects.ConsoleLines)
        {
            print(line);
        }

        foreach (var (to, message) in _effects.OutgoingMessages)
        {
            if (to != Address.HostProcess)
            {
                MessageCounter.Increment();
            }

            if (!to.IsClient || to == Address.HostProcess)
            {
                send(to, message);
            }
            else if (_responseWaitersByClient.TryRemove(to, out var response))
            {
                response.SetResult(message);
            }
        }

        _effects.Clear();
    }

    private void SetTimer(Timer timer)
    {
        var now = Now;
        var dueAt = Instant.Min(node.NextTickAt, now + MaxTimerDelay);
        if (dueAt < _timerDueAt || _timerDueAt <= now)
        {
            _timerDueAt = dueAt;
            var milliseconds = Math.Ceiling((Instant.Max(dueAt, now) - now).TotalMilliseconds);
            timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
        }
    }
}
