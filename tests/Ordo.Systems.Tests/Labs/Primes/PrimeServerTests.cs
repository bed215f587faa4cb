using System.Net.Sockets;
using Ordo.Primitives;
using Ordo.Systems.Labs.Primes;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Tests.Labs.Primes;

/// <summary>Tests the server over real sockets.</summary>
[Kind(TestKind.RealTime)]
public sealed class PrimeServerTests
{
    [Fact]
    public async Task Responds_in_order_and_keeps_the_connection_after_invalid_input()
    {
        await using var server = new PrimeServerFixture();
        using var client = server.ConnectClientSocket();
        client.SendText("2 3 1 0 -7 9223372036854775783 9223372036854775807\nx 99999999999999999999 11");
        client.ExpectText(
            "is primeis primeis not primeis not primeis not primeis primeis not primeinvalid inputinvalid inputis prime"
        );
        client.SendText("7");
        client.ExpectText("is prime");
    }

    [Fact]
    public async Task Responds_to_pending_requests_after_the_client_half_closes()
    {
        await using var server = new PrimeServerFixture();
        using var client = server.ConnectClientSocket();
        client.SendText("15492781\r\n-7 15492810");
        client.Shutdown(SocketShutdown.Send);
        client.ExpectText("is primeis not primeis not prime");
        client.ExpectEndOfStream();
    }

    [Fact]
    public async Task Excess_clients_are_queued_and_served_in_order()
    {
        await using var server = new PrimeServerFixture(workers: 2);
        using var first = server.ConnectClientSocket();
        using var second = server.ConnectClientSocket();
        second.SendText("4");
        second.ExpectText("is not prime");
        first.SendText("2");
        first.ExpectText("is prime");

        using var third = server.ConnectClientSocket();
        using var fourth = server.ConnectClientSocket();
        third.SendText("3 ");
        fourth.SendText("4 ");
        first.SendText("5");
        first.ExpectText("is prime");
        Assert.Equal((0, 0), (third.Available, fourth.Available));
        Assert.Equal(2, server.OutputLines.Count);

        first.Dispose();
        third.ExpectText("is prime");
        Assert.Equal(0, fourth.Available);
        third.Dispose();
        fourth.ExpectText("is not prime");
    }

    [Fact]
    public async Task Workers_survive_connection_resets_during_a_request()
    {
        await using var server = new PrimeServerFixture(workers: 2);
        for (var iteration = 0; iteration < 20; iteration++)
        {
            var client = server.ConnectClientSocket();
            client.SendText("7 123");
            if (iteration % 2 == 0)
            {
                client.ExpectText("is prime");
            }

            client.LingerState = new LingerOption(enable: true, seconds: 0);
            client.Dispose();
        }

        // Serving two clients at once shows that both workers have survived.
        using var first = server.ConnectClientSocket();
        using var second = server.ConnectClientSocket();
        first.SendText("7");
        first.ExpectText("is prime");
        second.SendText("8");
        second.ExpectText("is not prime");
    }

    [Fact]
    public async Task Stop_ends_idle_and_busy_workers_and_closes_all_connections()
    {
        await using var server = new PrimeServerFixture(workers: 3);
        using var idle = server.ConnectClientSocket();
        using var midRequest = server.ConnectClientSocket();
        using var nonReading = server.ConnectClientSocket();
        using var queued = server.ConnectClientSocket();
        idle.SendText("7");
        idle.ExpectText("is prime");
        midRequest.SendText("5 12");
        midRequest.ExpectText("is prime");
        nonReading.SendText("7");
        nonReading.ExpectText("is prime");
        SendUntilBackpressure(nonReading);

        await server.StopAsync();
        idle.ExpectEndOfStream();
        DrainUntilClosed(queued); // The connection is reset if the server had not accepted it yet.
        DrainUntilClosed(midRequest);
        DrainUntilClosed(nonReading);
        Assert.Equal(["", "Shutting down", "Done"], server.OutputLines.TakeLast(3));
        Assert.Equal(3, server.OutputLines.Count(line => line.EndsWith(" connected", StringComparison.Ordinal)));
        Assert.DoesNotContain(server.OutputLines, line => line.EndsWith("disconnected", StringComparison.Ordinal));
        Assert.Throws<SocketException>(server.ConnectClientSocket);
    }

    [Fact]
    public async Task Logs_connects_and_disconnects()
    {
        await using var server = new PrimeServerFixture();
        using (var client = server.ConnectClientSocket())
        {
            client.SendText("7");
            client.ExpectText("is prime");
            Assert.Equal(
                [$"{PythonAddressFormatter.Format((System.Net.IPEndPoint)client.LocalEndPoint!)} connected"],
                server.OutputLines
            );
            client.Shutdown(SocketShutdown.Send);
            client.ExpectEndOfStream();
        }

        await server.StopAsync();
        Assert.Matches(@"^\('127\.0\.0\.1', \d+\) disconnected$", server.OutputLines.ElementAt(1));
    }

    [Fact]
    public async Task Concurrent_clients_get_correct_results_for_random_numbers()
    {
        var seed = (ulong)TestSeed.Get();
        await using var server = new PrimeServerFixture(workers: 8);
        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(number =>
                    Task.Factory.StartNew(
                        () =>
                        {
                            var random = new SeededRandom(seed + (ulong)number);
                            using var client = server.ConnectClientSocket();
                            for (var iteration = 0; iteration < 20; iteration++)
                            {
                                var numbers = Enumerable
                                    .Range(0, 50)
                                    .Select(_ => (long)(random.NextUInt64() >> random.Next(64)))
                                    .ToList();
                                client.SendText(string.Join('\n', numbers) + "\n");
                                client.ExpectText(
                                    string.Concat(
                                        numbers.Select(candidate =>
                                            Primality.IsPrime(candidate) ? "is prime" : "is not prime"
                                        )
                                    )
                                );
                            }
                        },
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                )
        );
    }

    /// <summary>
    /// Reads until the connection ends. A reset is allowed, because the operating system sends one if the server closes
    /// a socket that has unread requests.
    /// </summary>
    private static void DrainUntilClosed(Socket client)
    {
        client.Blocking = true;
        var buffer = new byte[64 * 1024];
        try
        {
            while (client.Receive(buffer) > 0)
            {
                // Discard the remaining responses.
            }
        }
        catch (SocketException failure)
        {
            Assert.Equal(SocketError.ConnectionReset, failure.SocketErrorCode);
        }
    }

    /// <summary>Sends requests without reading responses, until all buffers are full.</summary>
    private static void SendUntilBackpressure(Socket client)
    {
        client.Blocking = false;
        var text = new byte[64 * 1024];
        text.AsSpan().Fill((byte)'7');
        for (var index = 1; index < text.Length; index += 2)
        {
            text[index] = (byte)' ';
        }

        while (client.Poll(TimeSpan.FromMilliseconds(200), SelectMode.SelectWrite))
        {
            client.Send(text);
        }
    }
}
