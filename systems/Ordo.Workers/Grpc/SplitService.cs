using Grpc.Core;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Grpc;

/// <summary>Implements the <c>Split</c> service of text.proto.</summary>
internal sealed class SplitService : Split.SplitBase
{
    public override Task<split_output> split(split_input request, ServerCallContext context)
    {
        var parts = GrpcTextSplitter.Split(request.Text, request.Delim);
        return Task.FromResult(new split_output { N = parts.Length, Text = { parts } });
    }
}
