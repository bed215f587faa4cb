using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Protocol;

/// <summary>A gRPC channel to a registry or node. It connects on the first call, and again after a failure.</summary>
internal sealed class ChordConnection(HostAndPort address) : IDisposable
{
    /// <summary>Longer than the node's own timeout, so that the caller learns the outcome.</summary>
    private static readonly TimeSpan CallTimeout = ClientRequests.Timeout + TimeSpan.FromSeconds(5);

    private readonly GrpcChannel _channel = GrpcChannelFactory.Create(address.ToUri());

    public HostAndPort Address => address;

    /// <summary>The document's protocol, which the original servers also implement.</summary>
    public ChordServices.ChordServicesClient Document => new(_channel);

    public ChordExtensions.ChordExtensionsClient Extensions => new(_channel);

    public static CallOptions WithTimeout(CancellationToken cancellation) =>
        new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation);

    public async Task<ServerDescription> DescribeAsync(CancellationToken cancellation) =>
        await Extensions.DescribeAsync(new Empty(), WithTimeout(cancellation));

    /// <summary>Describes a failed call in one line.</summary>
    public string FormatError(RpcException error)
    {
        var cause = error.Status.DebugException?.GetBaseException().Message ?? error.Status.Detail;
        return $"{address}: {error.StatusCode}: {(cause.Length > 0 ? cause.TrimEnd('.') : "No response")}.";
    }

    public void Dispose() => _channel.Dispose();
}
