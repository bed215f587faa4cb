using Grpc.Core;
using Ordo.Client.Connections;

namespace Ordo.Client;

/// <summary>The header that carries a <see cref="LockFence"/> as the text <c>NAME=TOKEN</c>.</summary>
internal static class FenceHeader
{
    public const string Name = "Ordo-Fence";

    /// <summary>The name in gRPC metadata, whose keys are lowercase.</summary>
    public const string MetadataKey = "ordo-fence";

    /// <summary>Validates a fence, and returns the value of the header.</summary>
    public static string Format(LockFence fence)
    {
        ArgumentNullException.ThrowIfNull(fence);
        ClientLimits.CheckName(fence.LockName, "lock");
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(fence.Token);
        return fence.ToString();
    }

    /// <summary>Returns an rpc that sends the header with every attempt, unless the fence is null.</summary>
    public static UnaryRpc<TRequest, TReply> AddTo<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        string? fence
    ) => fence is null ? method : WithMetadata(method, new Metadata { { MetadataKey, fence } });

    // This is a separate method so that calls without a fence allocate no closure.
    private static UnaryRpc<TRequest, TReply> WithMetadata<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        Metadata metadata
    ) => (member, request, options) => method(member, request, options.WithHeaders(metadata));
}
