using System.Threading.Channels;
using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Testing;

/// <summary>
/// Injects faults into a stream of batched requests. A fault affects one request, and not the rest of its batch.
/// </summary>
#pragma warning disable CA1001 // The semaphore needs no disposal. A paused request may use it after the stream ends.
internal sealed class FaultInjectingStream : IClientStreamWriter<ExecuteRequest>, IAsyncStreamReader<ExecuteResponse>
#pragma warning restore CA1001
{
    private readonly AsyncDuplexStreamingCall<ExecuteRequest, ExecuteResponse> _inner;
    private readonly FaultAssignments _faults;

    /// <summary>
    /// The member's replies, merged with the injected error replies. The channel needs no limit, because the client has
    /// at most 1,024 pending requests on a stream.
    /// </summary>
    private readonly Channel<ExecuteResponse> _replies = Channel.CreateUnbounded<ExecuteResponse>();

    /// <summary>
    /// Serializes writes to the inner stream. gRPC allows only one write at a time, and a paused request may be resumed
    /// while the client is writing.
    /// </summary>
    private readonly SemaphoreSlim _writeLock = new(1);

    /// <summary>
    /// The ID of the client session, taken from the latest request. All requests on a stream use the same session, so
    /// the ID also applies to the replies.
    /// </summary>
    private ulong _sessionId;

    public FaultInjectingStream(
        AsyncDuplexStreamingCall<ExecuteRequest, ExecuteResponse> inner,
        FaultAssignments faults
    )
    {
        (_inner, _faults) = (inner, faults);
        _ = ReceiveRepliesAsync();
    }

    public WriteOptions? WriteOptions { get; set; }

    public ExecuteResponse Current { get; private set; } = new();

    public async Task WriteAsync(ExecuteRequest message)
    {
        _sessionId = message.SessionId;
        var unaffected = new ExecuteRequest { SessionId = message.SessionId, LowestPending = message.LowestPending };
        foreach (var item in message.Items)
        {
            var call = new SessionRequest
            {
                SessionId = message.SessionId,
                RequestNumber = item.RequestNumber,
                LowestPending = message.LowestPending,
            };
            var fault = _faults.OnRequestAsync(call, CancellationToken.None);
            if (fault.IsCompleted && await fault.ConfigureAwait(false) is null)
            {
                unaffected.Items.Add(item);
            }
            else
            {
                // Clone the request, because the client reuses the object for its next batch.
                _ = FailOrSendAfterPauseAsync(call, item.Clone(), fault);
            }
        }

        await SendAsync(unaffected).ConfigureAwait(false);
    }

    public Task CompleteAsync() => _inner.RequestStream.CompleteAsync();

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        if (!await _replies.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        Current = await _replies.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task FailOrSendAfterPauseAsync(SessionRequest call, RequestItem item, Task<Problem?> fault)
    {
        if (await fault.ConfigureAwait(false) is { } error)
        {
            var reply = new ResponseItem { RequestNumber = item.RequestNumber, Problem = error };
            _replies.Writer.TryWrite(new ExecuteResponse { Items = { reply } });
            return;
        }

        // Send the resumed request, and ignore a failure. If the stream broke during the pause, the client repeats the
        // request on its next stream anyway.
        var frame = new ExecuteRequest
        {
            SessionId = call.SessionId,
            LowestPending = call.LowestPending,
            Items = { item },
        };
        await SendAsync(frame).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SendAsync(ExecuteRequest frame)
    {
        await _writeLock.WaitAsync().ConfigureAwait(false);
        try
        {
            await _inner.RequestStream.WriteAsync(frame).ConfigureAwait(false);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    private async Task ReceiveRepliesAsync()
    {
        try
        {
            while (await _inner.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
            {
                var items = _inner.ResponseStream.Current.Items.Select(reply =>
                    _faults.OnReply(_sessionId, reply.RequestNumber, reply.Problem) is { } error
                        ? new ResponseItem { RequestNumber = reply.RequestNumber, Problem = error }
                        : reply
                );
                _replies.Writer.TryWrite(new ExecuteResponse { Items = { items } });
            }
        }
        catch (RpcException failure)
        {
            _replies.Writer.TryComplete(failure);
        }
        finally
        {
            _replies.Writer.TryComplete();
        }
    }
}
