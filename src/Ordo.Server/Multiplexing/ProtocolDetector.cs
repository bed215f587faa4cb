using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Ordo.Server.Multiplexing;

/// <summary>Waits for the first bytes of connections and tells their protocol, without taking a byte.</summary>
/// <remarks>One that says nothing, or stops within HTTP/2's preface, is closed after <see cref="DetectionTimeout"/>; so is one
/// that would be one too many to wait for, and one that waits when the port stops.</remarks>
internal sealed class ProtocolDetector(ConnectionLimiter limiter, TimeProvider time)
{
    /// <summary>
    /// As long as the headers of a request may take: clients speak at once, and what connects in advance dials again.
    /// </summary>
    public static readonly TimeSpan DetectionTimeout = TimeSpan.FromSeconds(10);

    private long _timedOutCount;

    public long TimedOutCount => Interlocked.Read(ref _timedOutCount);

    /// <summary>
    /// The protocol of a connection; <see cref="DetectedProtocol.Undetermined"/> for one that is to be closed.
    /// </summary>
    public async ValueTask<DetectedProtocol> DetectAsync(ConnectionContext connection)
    {
        try
        {
            var protocol = connection.Transport.Input.TryRead(out var read)
                ? PeekProtocol(connection.Transport.Input, read)
                : DetectedProtocol.Undetermined;
            return protocol is DetectedProtocol.Undetermined
                ? await DetectWithinPendingLimitAsync(connection)
                : protocol;
        }
        catch (Exception exception) when (exception is ConnectionResetException or ConnectionAbortedException)
        {
            return DetectedProtocol.Undetermined; // Nobody is left to answer.
        }
    }

    /// <summary>
    /// Whether a member speaks TLS (RFC 8446, §5.1): no greeting in clear is as long as these bytes would make it.
    /// </summary>
    public static async Task<bool> IsTlsAsync(ConnectionContext connection)
    {
        using var timeoutSource = new CancellationTokenSource(DetectionTimeout);
        var input = connection.Transport.Input;
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(timeoutSource.Token);
                var hasEnoughBytes = read.Buffer.Length >= 3;
                var isTls = hasEnoughBytes && read.Buffer.Slice(0, 3).ToArray() is [0x16, 0x03, > 0];
                input.AdvanceTo(read.Buffer.Start, hasEnoughBytes ? read.Buffer.Start : read.Buffer.End);
                if (hasEnoughBytes || read.IsCompleted)
                {
                    return isTls;
                }
            }
        }
        catch (Exception exception)
            when (exception is ConnectionResetException or ConnectionAbortedException or OperationCanceledException)
        {
            connection.Abort();
            return false;
        }
    }

    private async ValueTask<DetectedProtocol> DetectWithinPendingLimitAsync(ConnectionContext connection)
    {
        using var timeoutSource = new CancellationTokenSource(DetectionTimeout, time);
        try
        {
            return limiter.TryAcquireSlot()
                ? await WaitForBytesAndDetectAsync(connection, timeoutSource)
                : DetectedProtocol.Undetermined;
        }
        finally
        {
            limiter.ReleaseSlot();
        }
    }

    private async ValueTask<DetectedProtocol> WaitForBytesAndDetectAsync(
        ConnectionContext connection,
        CancellationTokenSource timeoutSource
    )
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? CancellationToken.None;
        await using var stopRegistration = stopping.UnsafeRegister(
            source => ((CancellationTokenSource)source!).Cancel(),
            timeoutSource
        );
        try
        {
            while (true)
            {
                var read = await connection.Transport.Input.ReadAsync(timeoutSource.Token);
                var protocol = PeekProtocol(connection.Transport.Input, read);
                if (protocol is not DetectedProtocol.Undetermined || read.IsCompleted)
                {
                    return protocol;
                }
            }
        }
        catch (OperationCanceledException) when (timeoutSource.IsCancellationRequested)
        {
            Interlocked.Add(ref _timedOutCount, stopping.IsCancellationRequested ? 0 : 1);
            return DetectedProtocol.Undetermined;
        }
    }

    /// <summary>Looks at what came and gives all of it back.</summary>
    private static DetectedProtocol PeekProtocol(PipeReader input, ReadResult read)
    {
        var protocol = Http2Preface.DetectProtocol(read.Buffer);
        input.AdvanceTo(
            read.Buffer.Start,
            protocol is DetectedProtocol.Undetermined ? read.Buffer.End : read.Buffer.Start
        );
        return protocol;
    }
}
