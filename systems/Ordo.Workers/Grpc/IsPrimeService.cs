using Grpc.Core;
using Ordo.Workers.Core.Arithmetic;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Grpc;

/// <summary>Implements the <c>Isprime</c> service of text.proto.</summary>
internal sealed class IsPrimeService(CancellationToken stopping) : Isprime.IsprimeBase
{
    public override Task isprime(
        IAsyncStreamReader<isprime_input> requestStream,
        IServerStreamWriter<isprime_output> responseStream,
        ServerCallContext context
    ) =>
        DuplexStreamHandler.RunAsync(
            requestStream,
            responseStream,
            number => CreateResponse(number.Num),
            context.CancellationToken,
            stopping
        );

    internal static isprime_output CreateResponse(int number) =>
        new() { Text = Primality.IsPrime(number) ? $"{number} is prime" : $"{number} is not prime" };
}
