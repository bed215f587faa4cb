using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Primes.Core;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Labs.Primes;

/// <summary>Tests the document's numbers, and shows how clients share the worker threads.</summary>
internal sealed class PrimesDemo(Demo demo)
{
    private static readonly long[] Composites = [15492810, 15522343, 1550784];

    private readonly HostAndPort _address = new("127.0.0.1", demo.BasePort);

    public static Task RunAsync(Demo demo) => new PrimesDemo(demo).PlayAsync();

    private async Task PlayAsync()
    {
        demo.BeginStep("Start a server with two worker threads.");
        var server = demo.Start("server", "server", $"{_address.Port}", "--workers", "2");
        await server.ShowLineAsync("listens");

        demo.BeginStep("A client sends the document's twelve numbers.");
        var lines = await RunClientAsync("client 1");
        var expected = PrimeClient.DefaultNumbers.Select(number =>
            Composites.Contains(number) ? $"{number} is not prime" : $"{number} is prime"
        );
        demo.CheckEqual([.. expected, "Completed"], lines[1..], "Nine numbers are prime, and three are not.");

        await ShowQueueAsync();

        demo.BeginStep("Stop the server, and start another client.");
        await server.StopAsync();
        demo.CheckEqual(["Server is unavaliable"], await RunClientAsync("client 5"), "The client gives up.");
    }

    private async Task ShowQueueAsync()
    {
        demo.BeginStep("Three clients connect and stay connected.");
        using var second = new TcpClient(_address.Host, _address.Port);
        using var third = new TcpClient(_address.Host, _address.Port);
        using var fourth = new TcpClient(_address.Host, _address.Port);
        var queuedResponse = QueryAsync("client 4", fourth, 13);
        string[] responses = [await QueryAsync("client 3", third, 7), await QueryAsync("client 2", second, 10)];
        demo.CheckEqual([PrimeResponse.Prime, PrimeResponse.NotPrime], responses, "Two clients are served at once.");
        demo.Check(!queuedResponse.IsCompleted, "Client 4 waits in the queue.");

        demo.BeginStep("Client 2 crashes in the middle of a request, which resets its connection.");
        await second.Client.SendAsync("154"u8.ToArray(), demo.Cancellation);
        second.Client.Close(timeout: 0);
        demo.Check(await queuedResponse == PrimeResponse.Prime, "The worker thread survives, and serves client 4.");
    }

    private async Task<string[]> RunClientAsync(string participant)
    {
        await using var output = new StringWriter();
        await PrimeClient.RunAsync(
            _address,
            PrimeClient.DefaultNumbers,
            output,
            Timeout.InfiniteTimeSpan,
            demo.Cancellation
        );
        var lines = output.ToString().Split(output.NewLine, StringSplitOptions.RemoveEmptyEntries);
        foreach (var line in lines)
        {
            demo.Print(participant, line);
        }

        return lines;
    }

    private async Task<string> QueryAsync(string participant, TcpClient connection, long number)
    {
        var response = await PrimeClient.QueryAsync(connection.Client, number, demo.Cancellation);
        demo.Print(participant, $"{number} {response}");
        return response;
    }
}
