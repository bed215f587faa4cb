using Google.Protobuf;
using Grpc.Core;
using Ordo.Workers.Core.Arithmetic;
using Ordo.Workers.Core.Texts;
using Ordo.Workers.Grpc.Facade;

namespace Ordo.Workers.Grpc;

/// <summary>
/// <c>Service</c>: the same work for clients of another implementation (facade.proto is the reference).
/// </summary>
internal sealed class FacadeService(CancellationToken stopping) : Service.ServiceBase
{
    public override Task<Text> reverse(Text request, ServerCallContext context) =>
        Task.FromResult(new Text { Text_ = TextWork.Reverse(request.Text_) });

    public override Task<TextSplitResponse> split(TextSplit request, ServerCallContext context)
    {
        var parts = SplitText.Into(request.Text, request.Delimiter);
        return Task.FromResult(new TextSplitResponse { NumParts = parts.Length, Parts = { parts } });
    }

    public override Task isprime(
        IAsyncStreamReader<Number> requestStream,
        IServerStreamWriter<IsPrimeResponse> responseStream,
        ServerCallContext context
    ) =>
        AnswerStream.RunAsync(
            requestStream,
            responseStream,
            number => Answer(number.Number_),
            context.CancellationToken,
            stopping
        );

    /// <summary>The answer in both forms: field 1 is a number or a text, by client; each skips the other.</summary>
    internal static IsPrimeResponse Answer(int number)
    {
        var text = IsprimeService.Answer(number);
        var answer = IsPrimeResponse.Parser.ParseFrom(text.ToByteArray());
        (answer.Number, answer.Isprime) = (number, Primality.IsPrime(number));
        return answer;
    }
}
