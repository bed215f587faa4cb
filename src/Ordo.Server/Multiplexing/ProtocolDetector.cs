using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Ordo.Server.Multiplexing;

/// <summary>Detects the protocol of a connection from its first bytes, without consuming them.</summary>
/// <remarks>
/// Detection fails if too few bytes arrive within <see cref="DetectionTimeout"/>, or if the server stops.
/// </remarks>
internal sealed class ProtocolDetector(TimeProvider clock)
{
    /// <summary>
    /// How long a new connection may take to send its first bytes. It equals the timeout for request headers. A client
    /// that connects and then stays silent for longer is disconnected.
    /// </summary>
    public static readonly TimeSpan DetectionTimeout = TimeSpan.FromSeconds(10);

    private long _timedOutCount;

    public long TimedOutCount => Interlocked.Read(ref _timedOutCount);

    /// <summary>
    /// Returns the protocol, or <see cref="DetectedProtocol.Undetermined"/> if the caller must close the connection.
    /// </summary>
    public async ValueTask<DetectedProtocol> DetectAsync(ConnectionContext connection)
    {
        try
        {
            var protocol = connection.Transport.Input.TryRead(out var read)
                ? PeekProtocol(connection.Transport.Input, read)
                : DetectedProtocol.Undetermined;
            return protocol is DetectedProtocol.Undetermined ? await WaitForBytesAndDetectAsync(connection) : protocol;
        }
        catch (Exception exception) when (exception is ConnectionResetException or ConnectionAbortedException)
        {
            return DetectedProtocol.Undetermined; // The client has disconnected.
        }
    }

    /// <summary>Returns whether a peer starts with a TLS handshake record (RFC 8446, section 5.1).</summary>
    /// <remarks>
    /// Ordo's cleartext peer handshake cannot be mistaken for TLS. That handshake starts with a length field, and the
    /// first bytes of a TLS record would decode to a length above the allowed maximum.
    /// </remarks>
    public static async Task<bool> IsTlsAsync(ConnectionContext connection, TimeProvider clock)
    {
        using var timeoutSource = new CancellationTokenSource(DetectionTimeout, clock);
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

    private async ValueTask<DetectedProtocol> WaitForBytesAndDetectAsync(ConnectionContext connection)
    {
        using var timeoutSource = new CancellationTokenSource(DetectionTimeout, clock);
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

    /// <summary>Inspects the received bytes and leaves them in the pipe.</summary>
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
