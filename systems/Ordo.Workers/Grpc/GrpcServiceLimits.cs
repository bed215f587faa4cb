namespace Ordo.Workers.Grpc;

/// <summary>What clients of the services are held to.</summary>
internal static class GrpcServiceLimits
{
    /// <summary>
    /// The most parts a text is split into: twice as many empty ones are the longest answer that clients take.
    /// </summary>
    public const int MaxSplitParts = 1_000_000;

    /// <summary>The longest message: 4 MiB, what clients of gRPC take and servers allow by default.</summary>
    public const int MaxMessageBytes = 4 * 1024 * 1024;
}
