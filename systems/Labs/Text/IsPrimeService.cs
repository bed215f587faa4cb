using Grpc.Core;
using Ordo.Systems.Labs.Text.Protocol;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Text;

/// <summary>Implements the <c>Isprime</c> service of text.proto.</summary>
/// <param name="stopping">Canceled when the server shuts down, which ends the open streams.</param>
internal sealed class IsPrimeService(CancellationToken stopping) : Isprime.IsprimeBase
{
    public override async Task isprime(
        IAsyncStreamReader<isprime_input> requestStream,
        IServerStreamWriter<isprime_output> responseStream,
        ServerCallContext context
    )
    {
        try
        {
            await foreach (var request in requestStream.ReadAllAsync(stopping))
            {
                var text = Primality.IsPrime(request.Num) ? $"{request.Num} is prime" : $"{request.Num} is not prime";

                // The write waits for a slow client, so unread responses cannot fill the server's memory.
                await responseStream.WriteAsync(new isprime_output { Text = text }, CancellationToken.None);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The server is shutting down."));
        }
        catch (Exception failure) when (failure is IOException || context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "The client has disconnected."));
        }
    }
}
