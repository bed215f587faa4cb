using Grpc.Core;
using Ordo.Systems.Labs.Text.Protocol;

namespace Ordo.Systems.Labs.Text;

/// <summary>Implements the <c>Split</c> service of text.proto.</summary>
internal sealed class SplitService : Split.SplitBase
{
    /// <summary>A million empty parts already take about half of gRPC's default message size limit.</summary>
    public const int MaxParts = 1_000_000;

    public override Task<split_output> split(split_input request, ServerCallContext context)
    {
        if (request.Delim.Length == 0)
        {
            throw new RpcException(
                new Status(StatusCode.InvalidArgument, "The delimiter is empty. Specify at least one character.")
            );
        }

        // Count the parts before allocating them, because they can need far more memory than the text itself.
        if (request.Text.AsSpan().Count(request.Delim) >= MaxParts)
        {
            var message = $"Splitting the text would produce more than {MaxParts} parts. Send a shorter text.";
            throw new RpcException(new Status(StatusCode.ResourceExhausted, message));
        }

        var parts = request.Text.Split(request.Delim);
        return Task.FromResult(new split_output { N = parts.Length, Text = { parts } });
    }
}
