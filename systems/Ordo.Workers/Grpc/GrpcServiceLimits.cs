namespace Ordo.Workers.Grpc;

internal static class GrpcServiceLimits
{
    /// <summary>
    /// The maximum number of parts. Each part adds at least two bytes to the response, so this many use about half of
    /// the default message size limit.
    /// </summary>
    public const int MaxSplitParts = 1_000_000;

    /// <summary>The maximum size of a request, which equals the gRPC default.</summary>
    public const int MaxMessageBytes = 4 * 1024 * 1024;
}
