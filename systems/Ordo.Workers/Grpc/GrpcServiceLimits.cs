namespace Ordo.Workers.Grpc;

internal static class GrpcServiceLimits
{
    /// <summary>
    /// The maximum number of parts into which a text may be split. Each part adds at least two bytes of overhead to the
    /// response, so a million parts already use about half of gRPC's default message size limit.
    /// </summary>
    public const int MaxSplitParts = 1_000_000;

    /// <summary>The maximum size of a request, which equals the gRPC default.</summary>
    public const int MaxMessageBytes = 4 * 1024 * 1024;
}
