using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;

namespace Ordo.Server.Features;

/// <summary>Serves one stream of batched requests, from its first frame until it ends.</summary>
/// <remarks>
/// This is the hot path. One loop receives frames and passes them to the <see cref="FrameSubmitter"/>. A second loop
/// sends the replies from the <see cref="ReplyQueue"/>.
/// </remarks>
internal sealed class RequestStream(IDuplexStream<ExecuteRequest, ExecuteResponse> stream, OperationCall call)
{
    /// <summary>
    /// The size limit of a request frame. The longest topic message fits within it. So does a full frame in which every
    /// name, idempotency key and fence has the maximum length.
    /// </summary>
    public const int MaxRequestFrameBytes = ProtocolLimits.MaxRequestBytes;

    private readonly ReplyQueue _replies = new(stream, call);

    /// <summary>Serves a stream until the client has sent its last frame and has received every reply.</summary>
    /// <remarks>
    /// When the member stops or the token expires, every item that was submitted still gets its reply. The client can
    /// therefore conclude that an item without a reply was not executed.
    /// </remarks>
    public static async Task<OperationError?> RunAsync(
        IDuplexStream<ExecuteRequest, ExecuteResponse> stream,
        OperationCall call
    )
    {
        var requests = new RequestStream(stream, call);

        // A client that resets the stream does not take its commands back.
        call.Memory?.RemainingWork = requests._replies.Drained;
        try
        {
            return await requests.RunAsync();
        }
        finally
        {
            requests._replies.StopAcceptingRequests();
        }
    }

    private static bool HasMessages(ExecuteRequest frame)
    {
        for (var i = 0; i < frame.Items.Count; i++)
        {
            if (frame.Items[i].Publish is not null)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<OperationError?> RunAsync()
    {
        var stopping = call.Host.Stopping;
        using var expiry = call.Caller.CreateExpirySource();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, expiry.Token);
        using var endRegistration = ending.Token.UnsafeRegister(
            static replies => ((ReplyQueue)replies!).StopAcceptingRequests(),
            _replies
        );
        using var sendCancellation = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        var sending = _replies.SendAsync(sendCancellation.Token);
        var receiving = ReceiveRequestsAsync();
        await Task.WhenAny(sending, receiving);
        if (receiving.IsCompleted && (!receiving.IsCompletedSuccessfully || await receiving is not null))
        {
            await sendCancellation.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await receiving;
        }

        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!receiving.IsCompleted)
        {
            // No read may be pending when the call ends.
            stream.CancelPendingRead();
            await ((Task)receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await sending;
        if (stopping.IsCancellationRequested)
        {
            return OperationError.MemberStopping;
        }

        return expiry.IsCancellationRequested ? VerifiedJwt.ExpiredError : null;
    }

    private async Task<OperationError?> ReceiveRequestsAsync()
    {
        var submitter = new FrameSubmitter(call, _replies);
        while (await stream.ReadAsync() is { } frame)
        {
            if (FramePlanner.Validate(frame) is { } error)
            {
                return error;
            }

            // The whole stream waits, because its requests must keep their order.
            if (HasMessages(frame))
            {
                await call.Member.DelayMessagesAsync();
            }

            await _replies.WaitForCapacityAsync();
            await submitter.SubmitAsync(frame);
        }

        _replies.StopAcceptingRequests();
        return null;
    }
}
