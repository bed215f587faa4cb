using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Ordo.Server.Runtime;

namespace Ordo.Server.Multiplexing;

/// <summary>The protocol that the first bytes of a connection suggest. Its parser validates the rest.</summary>
internal enum DetectedProtocol
{
    Other,
    Tls,
    Http1,
    Http2,
}

/// <summary>Detects the protocol of a connection from its first bytes, without consuming them.</summary>
internal static class ProtocolDetector
{
    /// <summary>
    /// How long a new connection may take to send its first bytes. It equals the timeout for request headers.
    /// </summary>
    public static readonly TimeSpan DetectionTimeout = TimeSpan.FromSeconds(10);

    private const int PrefixBytes = 3;

    /// <returns>Null if the client has disconnected or is silent, or if the server is stopping.</returns>
    public static async Task<DetectedProtocol?> DetectAsync(ConnectionContext connection, TimeProvider clock)
    {
        using var timeout = StartTimeout(connection, clock);
        var input = connection.Transport.Input;
        try
        {
            var received = (await input.ReadAtLeastAsync(PrefixBytes, timeout.Token)).Buffer;
            var prefix = received.Length < PrefixBytes ? null : received.Slice(0, PrefixBytes).ToArray();
            input.AdvanceTo(received.Start);
            return prefix is null ? null : Classify(prefix);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Limits a wait for a new client. The wait also ends when the server stops.</summary>
    public static TimeoutSource StartTimeout(ConnectionContext connection, TimeProvider clock)
    {
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        return new TimeoutSource(DetectionTimeout, clock, lifetime?.ConnectionClosedRequested ?? default);
    }

    /// <remarks>
    /// Ordo's cleartext peer handshake cannot be mistaken for TLS. That handshake starts with a length field, and the
    /// first bytes of a TLS record would decode to a length above the allowed maximum.
    /// </remarks>
    private static DetectedProtocol Classify(byte[] prefix) =>
        prefix switch
        {
            [0x16, 0x03, > 0] => DetectedProtocol.Tls, // A handshake record (RFC 8446, section 5.1).
            [(byte)'P', (byte)'R', (byte)'I'] => DetectedProtocol.Http2, // The preface (RFC 9113, section 3.4).
            [>= (byte)'A' and <= (byte)'Z', ..] => DetectedProtocol.Http1, // The name of a method.
            _ => DetectedProtocol.Other,
        };
}
