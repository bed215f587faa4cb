using Grpc.Core;
using Ordo.Workers.Core.Texts;

namespace Ordo.Workers.Grpc;

/// <summary>Splits text, and reports invalid requests with gRPC status codes.</summary>
internal static class GrpcTextSplitter
{
    /// <summary>Returns the parts of a text, including empty ones.</summary>
    /// <exception cref="RpcException">
    /// The delimiter is empty, or the text has more than <see cref="GrpcServiceLimits.MaxSplitParts"/> parts.
    /// </exception>
    public static string[] Split(string text, string delimiter)
    {
        // Count the parts before allocating them. If a text consists only of delimiters, its parts need far more memory
        // than the text itself.
        if (delimiter.Length > 0 && text.AsSpan().Count(delimiter) >= GrpcServiceLimits.MaxSplitParts)
        {
            var message =
                $"Splitting the text would produce more than {GrpcServiceLimits.MaxSplitParts} parts. "
                + "Send a shorter text.";
            throw new RpcException(new Status(StatusCode.ResourceExhausted, message));
        }

        return TextOperations.TrySplit(text, delimiter, out var parts)
            ? parts
            : throw new RpcException(
                new Status(StatusCode.InvalidArgument, "The delimiter is empty. Specify at least one character.")
            );
    }
}
