using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Ordo.Systems.Hosting;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Benchmarks;

/// <summary>Sends requests on one <c>isprime</c> stream as fast as the server accepts them.</summary>
internal static class GrpcLoadGenerator
{
    /// <summary>
    /// 2^32 divided by the golden ratio. The stride is odd, so it visits every 32-bit value in scattered order.
    /// </summary>
    private const uint RequestNumberStride = 2654435769;

    private const int VerifyEveryNthResponse = 1024;

    /// <summary>Runs the load and measures the throughput.</summary>
    /// <param name="server">The server's address.</param>
    /// <param name="warmUp">The time before the measurement starts.</param>
    /// <param name="duration">The duration of the measurement.</param>
    /// <param name="stop">Cancels the run.</param>
    /// <returns>The responses per second.</returns>
    /// <exception cref="RpcException">The call failed, or a response did not match its request.</exception>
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
        // Each write completes before the next starts, so the request object can be reused.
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
            // A write fails once the call has ended. Ignore the exception here, because the task that reads the
            // responses reports why the call ended.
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
                    $"request {index} was for {GetNumberForRequestIndex(index)}, but the response was '{response}'"
                )
            );
        }
    }
}
