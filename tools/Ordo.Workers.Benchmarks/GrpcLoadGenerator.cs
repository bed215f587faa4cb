using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Ordo.Systems.Hosting;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Benchmarks;

/// <summary>One stream of isprime, as full as the server takes it.</summary>
internal static class GrpcLoadGenerator
{
    /// <summary>
    /// A step through the numbers that leads to all of them, in no order: 2^32 divided by the golden ratio, odd.
    /// </summary>
    private const uint RequestNumberStride = 2654435769;

    /// <summary>Of so many answers one is compared with its number.</summary>
    private const int VerifyEveryNthResponse = 1024;

    /// <summary>Asks for a time.</summary>
    /// <param name="server">Who is asked.</param>
    /// <param name="warmUp">How long nothing is counted before.</param>
    /// <param name="duration">How long it is counted.</param>
    /// <param name="stop">Gives up.</param>
    /// <returns>Answers in a second.</returns>
    /// <exception cref="RpcException">The server is not there, or leaves.</exception>
    public static async Task<double> RunAsync(Uri server, TimeSpan warmUp, TimeSpan duration, CancellationToken stop)
    {
        using var channel = GrpcChannelFactory.Create(server);
        using var stopSending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var call = new Isprime.IsprimeClient(channel).isprime(cancellationToken: stop);
        var sendTask = Task.Run(() => SendRequestsAsync(call.RequestStream, stopSending.Token), CancellationToken.None);
        try
        {
            var startIndex = await ReadAndCountResponsesAsync(call.ResponseStream, 0, warmUp);
            var clock = Stopwatch.StartNew();
            var endIndex = await ReadAndCountResponsesAsync(call.ResponseStream, startIndex, duration);
            return (endIndex - startIndex) / clock.Elapsed.TotalSeconds;
        }
        finally
        {
            await stopSending.CancelAsync();
            call.Dispose();
            await sendTask;
        }
    }

    private static int GetNumberForRequestIndex(long index) => (int)(unchecked((uint)index * RequestNumberStride) >> 1);

    private static async Task SendRequestsAsync(
        IClientStreamWriter<isprime_input> requests,
        CancellationToken stopSending
    )
    {
        // A message is written before the next one is made, so that one object is enough.
        var request = new isprime_input();
        try
        {
            for (long index = 0; !stopSending.IsCancellationRequested; index++)
            {
                request.Num = GetNumberForRequestIndex(index);
                await requests.WriteAsync(request, CancellationToken.None);
            }
        }
        catch (Exception failure) when (failure is RpcException or InvalidOperationException)
        {
            // The call has ended; whoever counts the answers is told how.
        }
    }

    private static async Task<long> ReadAndCountResponsesAsync(
        IAsyncStreamReader<isprime_output> responses,
        long index,
        TimeSpan duration
    )
    {
        var clock = Stopwatch.StartNew();
        for (; clock.Elapsed < duration; index++)
        {
            if (!await responses.MoveNext(CancellationToken.None))
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "the server has ended the stream"));
            }

            VerifyResponseIfSampled(responses.Current.Text, index);
        }

        return index;
    }

    private static void VerifyResponseIfSampled(string response, long index)
    {
        if (index % VerifyEveryNthResponse != 0)
        {
            return;
        }

        var expected = string.Create(CultureInfo.InvariantCulture, $"{GetNumberForRequestIndex(index)} is ");
        if (!response.StartsWith(expected, StringComparison.Ordinal))
        {
            throw new RpcException(
                new Status(
                    StatusCode.DataLoss,
                    $"number {index} was {GetNumberForRequestIndex(index)}, and the answer is '{response}'"
                )
            );
        }
    }
}
