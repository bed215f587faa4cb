using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Ordo.Systems.Hosting;
using Ordo.Workers.Grpc.Classic;

namespace Ordo.Workers.Benchmarks;

/// <summary>One stream of isprime, as full as the server takes it.</summary>
internal static class IsPrimeLoad
{
    /// <summary>
    /// A step through the numbers that leads to all of them, in no order: 2^32 divided by the golden ratio, odd.
    /// </summary>
    private const uint Step = 2654435769;

    /// <summary>Of so many answers one is compared with its number.</summary>
    private const int CheckEvery = 1024;

    /// <summary>Asks for a time.</summary>
    /// <param name="server">Who is asked.</param>
    /// <param name="warmUp">How long nothing is counted before.</param>
    /// <param name="time">How long it is counted.</param>
    /// <param name="stop">Gives up.</param>
    /// <returns>Answers in a second.</returns>
    /// <exception cref="RpcException">The server is not there, or leaves.</exception>
    public static async Task<double> RunAsync(Uri server, TimeSpan warmUp, TimeSpan time, CancellationToken stop)
    {
        using var channel = ServerChannel.To(server);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var call = new Isprime.IsprimeClient(channel).isprime(cancellationToken: stop);
        var asking = Task.Run(() => AskAsync(call.RequestStream, ended.Token), CancellationToken.None);
        try
        {
            var next = await CountAsync(call.ResponseStream, 0, warmUp);
            var clock = Stopwatch.StartNew();
            var last = await CountAsync(call.ResponseStream, next, time);
            return (last - next) / clock.Elapsed.TotalSeconds;
        }
        finally
        {
            await ended.CancelAsync();
            call.Dispose();
            await asking;
        }
    }

    private static int NumberAt(long place) => (int)(unchecked((uint)place * Step) >> 1);

    private static async Task AskAsync(IClientStreamWriter<isprime_input> requests, CancellationToken ended)
    {
        // A message is written before the next one is made, so that one object is enough.
        var request = new isprime_input();
        try
        {
            for (long place = 0; !ended.IsCancellationRequested; place++)
            {
                request.Num = NumberAt(place);
                await requests.WriteAsync(request, CancellationToken.None);
            }
        }
        catch (Exception failure) when (failure is RpcException or InvalidOperationException)
        {
            // The call has ended; whoever counts the answers is told how.
        }
    }

    private static async Task<long> CountAsync(IAsyncStreamReader<isprime_output> answers, long place, TimeSpan time)
    {
        var clock = Stopwatch.StartNew();
        for (; clock.Elapsed < time; place++)
        {
            if (!await answers.MoveNext(CancellationToken.None))
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "the server has ended the stream"));
            }

            Check(answers.Current.Text, place);
        }

        return place;
    }

    private static void Check(string answer, long place)
    {
        if (place % CheckEvery != 0)
        {
            return;
        }

        var expected = string.Create(CultureInfo.InvariantCulture, $"{NumberAt(place)} is ");
        if (!answer.StartsWith(expected, StringComparison.Ordinal))
        {
            throw new RpcException(
                new Status(StatusCode.DataLoss, $"number {place} was {NumberAt(place)}, and the answer is '{answer}'")
            );
        }
    }
}
