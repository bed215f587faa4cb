using Grpc.Core;
using Ordo.Workers.Core.Texts;

namespace Ordo.Workers.Grpc;

/// <summary>What is done to texts, with the refusals of gRPC.</summary>
internal static class SplitText
{
    /// <summary>The parts of a text, empty ones among them.</summary>
    /// <exception cref="RpcException">
    /// There is no delimiter, or there are more than <see cref="WorkLimits.MaxParts"/> parts.
    /// </exception>
    public static string[] Into(string text, string delimiter)
    {
        // They are counted before the first of them is made: a text of blanks alone would cost many times its own
        // length.
        if (delimiter.Length > 0 && text.AsSpan().Count(delimiter) >= WorkLimits.MaxParts)
        {
            var advice = $"the text has more than {WorkLimits.MaxParts} parts: split it in pieces";
            throw new RpcException(new Status(StatusCode.ResourceExhausted, advice));
        }

        return TextWork.TrySplit(text, delimiter, out var parts)
            ? parts
            : throw new RpcException(
                new Status(StatusCode.InvalidArgument, "the delimiter is empty: name what stands between the parts")
            );
    }
}
