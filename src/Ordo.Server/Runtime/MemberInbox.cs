using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>The bounded queue through which all threads pass inputs to a member's event loop.</summary>
internal sealed class MemberInbox(int maxPendingRequests)
{
    /// <summary>
    /// Extra queue slots for peer messages and I/O results, in addition to the slots for commands and reads.
    /// </summary>
    private const int CapacityForInternalInputs = 32_768;

    private readonly Channel<MemberInput> _channel = Channel.CreateBounded<MemberInput>(
        new BoundedChannelOptions((2 * maxPendingRequests) + CapacityForInternalInputs)
        {
            FullMode = BoundedChannelFullMode.Wait,
            SingleReader = true,
        }
    );

    /// <summary>Queues a request. Returns false if the inbox is full or closed.</summary>
    public bool TryPost(MemberInput input) => _channel.Writer.TryWrite(input);

    /// <summary>
    /// Queues an input without blocking. If the inbox is full, the input is added as soon as there is space.
    /// </summary>
    public void Post(MemberInput input)
    {
        if (!TryPost(input))
        {
            _ = PostWhenPossibleAsync(input);
        }
    }

    /// <summary>Queues an input, and waits while the inbox is full. A closed inbox drops the input.</summary>
    public ValueTask PostAsync(MemberInput input) =>
        TryPost(input) ? ValueTask.CompletedTask : new ValueTask(PostWhenPossibleAsync(input));

    public bool TryTake([NotNullWhen(true)] out MemberInput? input) => _channel.Reader.TryRead(out input);

    public ValueTask<bool> WaitToTakeAsync(CancellationToken cancellationToken) =>
        _channel.Reader.WaitToReadAsync(cancellationToken);

    /// <summary>
    /// Closes the inbox and rejects the queued inputs. Closing comes first, so that no request can be added later and
    /// then wait forever for a response.
    /// </summary>
    public void Close(in Failure failure)
    {
        _channel.Writer.TryComplete();
        while (TryTake(out var input))
        {
            input.Reject(failure);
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
