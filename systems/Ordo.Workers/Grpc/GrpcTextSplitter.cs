using Grpc.Core;
using Ordo.Workers.Core.Texts;

namespace Ordo.Workers.Grpc;

/// <summary>What is done to texts, with the refusals of gRPC.</summary>
internal static class GrpcTextSplitter
{
    /// <summary>The parts of a text, empty ones among them.</summary>
    /// <exception cref="RpcException">
    /// There is no delimiter, or there are more than <see cref="GrpcServiceLimits.MaxSplitParts"/> parts.
    /// </exception>
    public static string[] Split(string text, string delimiter)
    {
        // They are counted before the first of them is made: a text of blanks alone would cost many times its own
        // length.
        if (delimiter.Length > 0 && text.AsSpan().Count(delimiter) >= GrpcServiceLimits.MaxSplitParts)
        {
            var message = $"the text has more than {GrpcServiceLimits.MaxSplitParts} parts: split it in pieces";
            throw new RpcException(new Status(StatusCode.ResourceExhausted, message));
        }

        return TextOperations.TrySplit(text, delimiter, out var parts)
            ? parts
            : throw new RpcException(
                new Status(StatusCode.InvalidArgument, "the delimiter is empty: name what stands between the parts")
            );
    }
}
