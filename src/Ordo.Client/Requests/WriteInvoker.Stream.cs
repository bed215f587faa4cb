using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Runs the gRPC stream that carries the frequent writes.
internal sealed partial class WriteInvoker : IThreadPoolWorkItem
{
    private OpenStream? _stream;
    private bool _isSendLoopRunning;

    /// <summary>Whether the last frame of replies had several callers, who will probably call again.</summary>
    private bool _hadSeveralCallers;

    /// <summary>Completes when the client has no stream and needs none.</summary>
    public Task StreamLoopTask => _streamLoop.Task;

    void IThreadPoolWorkItem.Execute() => _ = RunSendLoopAsync();

    private async Task UseStreamAsync(MemberConnection connection)
    {
        var interrupted = connection.Channel.Interrupted;
        var spans = new BatchSpans();
        MemberCallException? failure = null;
        try
        {
            await RunStreamAsync(connection, spans, interrupted).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Whatever has ended this stream, a new stream can safely send the requests again.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            var wasInterrupted = interrupted.IsCancellationRequested || _closing.IsCancellationRequested;
            failure = wasInterrupted ? MemberCallException.Interruption() : MemberCallException.From(exception);
        }

        spans.StopAll();
        Step(machine => machine.OnStreamClosed(connection, failure));
    }

    /// <summary>Runs one stream. It returns if the machine wants a new stream, and throws if this one ends.</summary>
    private async Task RunStreamAsync(MemberConnection connection, BatchSpans spans, CancellationToken interrupted)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(interrupted, _closing);
        using var call = connection.Channel.Sessions.Execute(cancellationToken: ending.Token);
        Step(machine =>
        {
            _stream = new OpenStream(call.RequestStream, spans);
            machine.OnStreamOpened(connection);
        });
        while (await call.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
        {
            spans.Stop(call.ResponseStream.Current);
            if (!HandleReplyFrame(call.ResponseStream.Current, connection))
            {
                return;
            }
        }

        throw new MemberCallException(
            StatusCode.Unavailable,
            "The member closed the gRPC stream that carries this client's requests."
        );
    }

    /// <remarks>This is the hot path, so it does the work of <see cref="Step"/> without allocating a closure.</remarks>
    private bool HandleReplyFrame(ExecuteResponse frame, MemberConnection connection)
    {
        var hasClientMoved = _connections.CurrentConnection is { } current && current != connection;
        var now = Now;
        bool keepsStream;
        WriteEffects<MemberConnection> effects;
        lock (_lock)
        {
            keepsStream = _machine.OnReplyFrame(frame, hasClientMoved, now);
            effects = TakeEffects();
            _hadSeveralCallers = effects.EndedCallers.Count > 1;
        }

        CarryOut(effects);
        return keepsStream;
    }

    /// <param name="runInline">
    /// With only one caller there is nothing to batch, so sending on its thread avoids a thread switch. Otherwise, the
    /// loop is queued behind the work that is already waiting, whose requests can then share the frame.
    /// </param>
    private void StartSendLoop(bool runInline)
    {
        if (runInline)
        {
            _ = RunSendLoopAsync();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>
    /// Sends frames until none is left. Each holds the requests that arrived during the previous write.
    /// </summary>
    private async Task RunSendLoopAsync()
    {
        while (TakeFrame() is var (frame, stream))
        {
            try
            {
                stream.Spans.Start(frame);
                await stream.Writer.WriteAsync(frame.Message).ConfigureAwait(false);
                OrdoClientTelemetry.RecordRetries(frame.RetryCount);
            }
#pragma warning disable CA1031 // The stream has ended, and the stream loop learns why. Otherwise, it will stall.
            catch (Exception)
#pragma warning restore CA1031
            {
                Step(machine =>
                {
                    if (ReferenceEquals(_stream, stream))
                    {
                        machine.OnSendFailed();
                    }
                });
            }
        }
    }

    /// <summary>Returns the next frame, or null after marking the send loop as stopped.</summary>
    private (RequestFrame Frame, OpenStream Stream)? TakeFrame()
    {
        var now = Now;
        lock (_lock)
        {
            var frame = _machine.TakeFrame(now);
            _isSendLoopRunning = frame is not null;
            return frame is null ? null : (frame, _stream!);
        }
    }

    private sealed record OpenStream(IClientStreamWriter<ExecuteRequest> Writer, BatchSpans Spans);
}
