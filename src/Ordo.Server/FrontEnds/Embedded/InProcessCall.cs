using System.Threading.Channels;
using Grpc.Core;
using Ordo.Server.Grpc;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>The replies and the final status of one call of an <see cref="InProcessCallInvoker"/>.</summary>
/// <remarks>
/// The call buffers only one reply. A slow client therefore makes the operation wait, as HTTP/2 flow control would.
/// </remarks>
#pragma warning disable CA1001 // The token source has no timer or wait handle, and it can be canceled at any time.
internal sealed class InProcessCall<TReply> : IAsyncStreamReader<TReply>
#pragma warning restore CA1001
    where TReply : class
{
    private readonly Channel<TReply> _replies;
    private readonly CancellationTokenSource _abort = new();

    /// <summary>The status and trailers with which the call ended. The status is OK if the call succeeded.</summary>
    private readonly TaskCompletionSource<(Status Status, Metadata Trailers)> _end = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private InProcessCall(bool deliversInline) =>
        _replies = Channel.CreateBounded<TReply>(
            new BoundedChannelOptions(capacity: 1) { AllowSynchronousContinuations = deliversInline }
        );

    public TReply Current { get; private set; } = null!;

    /// <summary>Canceled when the client cancels the call, its deadline passes, or its connection is closed.</summary>
    public CancellationToken Aborted => _abort.Token;

    /// <summary>Starts a call on the thread pool, where the client's synchronization context cannot block it.</summary>
    /// <param name="deliversInline">
    /// Whether a waiting client handles each reply on the operation's thread. This saves a thread switch, but the
    /// client must not block.
    /// </param>
    public static InProcessCall<TReply> Start(
        CallOptions options,
        TimeProvider clock,
        bool deliversInline,
        Func<ChannelWriter<TReply>, CancellationToken, Task<OperationError?>> run,
        CancellationToken connectionClosed
    )
    {
        var call = new InProcessCall<TReply>(deliversInline);
        _ = Task.Run(() => call.RunAsync(options, clock, run, connectionClosed), CancellationToken.None);
        return call;
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        using var registration = cancellationToken.Register(Cancel);
        var hasReply = await _replies.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false);
        if (hasReply && !Aborted.IsCancellationRequested && _replies.Reader.TryRead(out var reply))
        {
            Current = reply;
            return true;
        }

        var (status, trailers) = await _end.Task.ConfigureAwait(false);
        return status.StatusCode == StatusCode.OK ? false : throw new RpcException(status, trailers);
    }

    /// <summary>Returns the reply of a unary call, once the call has ended.</summary>
    public async Task<TReply> ReadSingleAsync()
    {
        while (await MoveNext(CancellationToken.None).ConfigureAwait(false)) { }

        return Current;
    }

    /// <summary>
    /// Waits until the call has ended, and returns its status as an exception. A write to the closed request stream
    /// throws that exception.
    /// </summary>
    public async Task<RpcException> WaitForEndAsync()
    {
        var (status, trailers) = await _end.Task.ConfigureAwait(false);
        return new RpcException(status, trailers);
    }

    public Status GetStatus() => GetEnd().Status;

    public Metadata GetTrailers() => GetEnd().Trailers;

    public void Cancel() => Abort(new Status(StatusCode.Cancelled, "Call canceled by the client."));

    private (Status Status, Metadata Trailers) GetEnd() =>
        _end.Task.IsCompleted
            ? _end.Task.Result
            : throw new InvalidOperationException(
                "The status and trailers are not available, because the call has not ended yet."
            );

    private async Task RunAsync(
        CallOptions options,
        TimeProvider clock,
        Func<ChannelWriter<TReply>, CancellationToken, Task<OperationError?>> run,
        CancellationToken connectionClosed
    )
    {
        using var registration = options.CancellationToken.Register(Cancel);
        using var closeRegistration = connectionClosed.Register(() =>
            Abort(new Status(StatusCode.Unavailable, "The connection was closed."))
        );
        using var deadlineTimer = StartDeadlineTimer(options.Deadline ?? DateTime.MaxValue, clock);
        try
        {
            Aborted.ThrowIfCancellationRequested();
            var failure = (await run(_replies.Writer, Aborted))?.ToRpcException();
            End(failure?.Status ?? Status.DefaultSuccess, failure?.Trailers);
        }
        catch (RpcException failure)
        {
            End(failure.Status, failure.Trailers);
        }
#pragma warning disable CA1031 // A gRPC server also reports any other exception as UNKNOWN.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            End(new Status(StatusCode.Unknown, "The operation threw an exception.", failure));
        }
    }

    private ITimer? StartDeadlineTimer(DateTime deadline, TimeProvider clock)
    {
        // Start no timer if there is no deadline, or if the deadline is more than about 24 days away.
        if (GrpcDeadline.GetRemainingTime(deadline) is not { TotalMilliseconds: < int.MaxValue } remaining)
        {
            return null;
        }

        var expired = new Status(StatusCode.DeadlineExceeded, "");
        if (remaining <= TimeSpan.Zero)
        {
            Abort(expired);
            return null;
        }

        return clock.CreateTimer(_ => Abort(expired), state: null, remaining, Timeout.InfiniteTimeSpan);
    }

    private void Abort(Status status)
    {
        if (End(status))
        {
            _abort.Cancel();
        }
    }

    /// <summary>Ends the call. Returns false if it had already ended, in which case the first status stays.</summary>
    private bool End(Status status, Metadata? trailers = null)
    {
        var isFirst = _end.TrySetResult((status, trailers ?? Metadata.Empty));
        _replies.Writer.TryComplete();
        return isFirst;
    }
}
