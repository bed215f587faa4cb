using System.Threading.Channels;
using Ordo.Replication;
using Ordo.Server.FlowControl;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>The bounded queues through which all threads pass inputs to a member's event loop.</summary>
/// <remarks>
/// Peer messages and I/O results are taken first. Requests wait in one queue per sender, and the senders take turns. A
/// flood of requests therefore delays neither heartbeats nor the requests of other users.
/// </remarks>
internal sealed class EventLoopInbox
{
    /// <summary>
    /// The most requests of one sender that can wait here. It equals the highest allowed value of the setting
    /// <c>requests:maxPending</c>. The member enforces the configured value, so this limit is only a safeguard.
    /// </summary>
    internal const int MaxRequestsPerSender = 65_536;

    private const int MaxInternalInputs = 32_768;

    // Empty queues are kept within these limits, so that steady traffic allocates none.
    private const int MaxIdleQueues = 64;
    private const int MaxIdleQueueCapacity = 4096;

    /// <summary>The peer messages and I/O results. A null item only wakes the event loop for a request.</summary>
    private readonly Channel<MemberInput?> _channel = Channel.CreateBounded<MemberInput?>(
        new BoundedChannelOptions(MaxInternalInputs) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true }
    );

    private readonly Lock _lock = new();
    private readonly Dictionary<Sender, Queue<MemberInput>> _requestsBySender = [];
    private readonly Queue<Queue<MemberInput>> _turns = new();

    /// <summary>The sender of the latest request. Requests arrive in bursts, so this saves most lookups.</summary>
    private (Sender Sender, Queue<MemberInput>? Requests) _latest;
    private bool _isEventLoopWaiting;
    private bool _isClosed;

    /// <summary>
    /// Identifies the queue in which a request waits. Commands are queued by their principal, so a caller's commands
    /// stay in order whichever threads submit them. A principal's lease renewals have a separate queue, so that they
    /// can overtake its other commands. Any other request, such as a read, is queued by its <c>Flow</c>, which usually
    /// stands for one user.
    /// </summary>
    private readonly record struct Sender(Principal? Principal, bool IsRenewal, Flow? Flow);

    /// <summary>Queues a request. Returns false if its sender's queue is full, or the inbox is closed.</summary>
    public bool TryPostRequest(MemberInput request)
    {
        var sender = request is SubmitCommandInput submit
            ? new Sender(submit.Principal.WithoutSubject(), submit.Command.IsRenewal, Flow: null)
            : new Sender(Principal: null, IsRenewal: false, SynchronizationContext.Current as Flow);
        bool mustWake;
        lock (_lock)
        {
            var requests = GetQueue(sender);
            if (_isClosed || requests.Count >= MaxRequestsPerSender)
            {
                return false;
            }

            if (requests.Count == 0)
            {
                _turns.Enqueue(requests);
            }

            requests.Enqueue(request);
            mustWake = _isEventLoopWaiting;
            _isEventLoopWaiting = false;
        }

        if (mustWake)
        {
            _channel.Writer.TryWrite(null); // If the channel is full, the event loop wakes anyway.
        }

        return true;
    }

    /// <summary>
    /// Queues an input without blocking. If the inbox is full, the input is added as soon as there is space.
    /// </summary>
    public void Post(MemberInput input)
    {
        if (!_channel.Writer.TryWrite(input))
        {
            _ = PostWhenPossibleAsync(input);
        }
    }

    /// <summary>Queues an input, and waits while the inbox is full. A closed inbox drops the input.</summary>
    public ValueTask PostAsync(MemberInput input) =>
        _channel.Writer.TryWrite(input) ? ValueTask.CompletedTask : new ValueTask(PostWhenPossibleAsync(input));

    /// <summary>Moves inputs to a list until it has <paramref name="maxCount"/> items or the inbox is empty.</summary>
    /// <remarks>
    /// A batch of commands counts once for each request in it, so the list can end up shorter than the limit.
    /// </remarks>
    public void Take(List<MemberInput> inputs, int maxCount)
    {
        while (inputs.Count < maxCount && _channel.Reader.TryRead(out var input))
        {
            if (input is not null)
            {
                inputs.Add(input);
            }
        }

        lock (_lock)
        {
            _isEventLoopWaiting = false;
            TakeRequests(inputs, maxCount);
        }
    }

    public ValueTask<bool> WaitToTakeAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_turns.Count > 0)
            {
                return ValueTask.FromResult(true);
            }

            _isEventLoopWaiting = true;
        }

        return _channel.Reader.WaitToReadAsync(cancellationToken);
    }

    /// <summary>
    /// Closes the inbox and rejects the queued inputs. Closing comes first, so that no request can be added later and
    /// then wait forever for a response.
    /// </summary>
    public void Close(in Failure failure)
    {
        lock (_lock)
        {
            _isClosed = true;
        }

        _channel.Writer.TryComplete();
        List<MemberInput> inputs = [];
        Take(inputs, int.MaxValue);
        foreach (var input in inputs)
        {
            input.Reject(failure);
        }
    }

    private Queue<MemberInput> GetQueue(Sender sender)
    {
        if (_latest.Requests is not null && _latest.Sender == sender)
        {
            return _latest.Requests;
        }

        if (!_requestsBySender.TryGetValue(sender, out var requests))
        {
            requests = new Queue<MemberInput>();
            _requestsBySender.Add(sender, requests);
        }

        _latest = (sender, requests);
        return requests;
    }

    private void TakeRequests(List<MemberInput> inputs, int maxCount)
    {
        var count = inputs.Count;
        while (count < maxCount && _turns.TryDequeue(out var requests))
        {
            var input = requests.Dequeue();
            inputs.Add(input);
            count += input is SubmitCommandInput submit ? submit.Command.RequestCount : 1;
            if (requests.Count > 0)
            {
                _turns.Enqueue(requests);
            }
            else if (requests.Capacity > MaxIdleQueueCapacity)
            {
                requests.TrimExcess();
            }
        }

        if (_turns.Count == 0 && _requestsBySender.Count > MaxIdleQueues)
        {
            _requestsBySender.Clear();
            _latest = default;
        }
    }

    private async Task PostWhenPossibleAsync(MemberInput input)
    {
        try
        {
            await _channel.Writer.WriteAsync(input);
        }
        catch (ChannelClosedException)
        {
            // The member has stopped and closed its inbox, so the input is no longer needed and is dropped.
        }
    }
}
