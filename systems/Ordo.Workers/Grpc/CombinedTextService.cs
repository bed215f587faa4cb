using Google.Protobuf;
using Grpc.Core;
using Ordo.Workers.Core.Arithmetic;
using Ordo.Workers.Core.Texts;
using Ordo.Workers.Grpc.Combined;

namespace Ordo.Workers.Grpc;

/// <summary>Implements combined.proto, which offers all three operations in a single service.</summary>
internal sealed class CombinedTextService(CancellationToken stopping) : Service.ServiceBase
{
    public override Task<Text> reverse(Text request, ServerCallContext context) =>
        Task.FromResult(new Text { Text_ = TextOperations.Reverse(request.Text_) });

    public override Task<TextSplitResponse> split(TextSplit request, ServerCallContext context)
    {
        var parts = GrpcTextSplitter.Split(request.Text, request.Delimiter);
        return Task.FromResult(new TextSplitResponse { NumParts = parts.Length, Parts = { parts } });
    }

    public override Task isprime(
        IAsyncStreamReader<Number> requestStream,
        IServerStreamWriter<IsPrimeResponse> responseStream,
        ServerCallContext context
    ) =>
        DuplexStreamHandler.RunAsync(
            requestStream,
            responseStream,
            number => CreateIsPrimeResponse(number.Number_),
            context.CancellationToken,
            stopping
        );

    /// <summary>
    /// Creates a response that contains protobuf field 1 twice, once as a number and once as a string. Some clients
    /// declare that field as a number, and others as a string. Each client reads the value of the type that it expects
    /// and skips the other.
    /// </summary>
    internal static IsPrimeResponse CreateIsPrimeResponse(int number)
    {
        var text = IsPrimeService.CreateResponse(number);
        var response = IsPrimeResponse.Parser.ParseFrom(text.ToByteArray());
        (response.Number, response.Isprime) = (number, Primality.IsPrime(number));
        return response;
    }
}
