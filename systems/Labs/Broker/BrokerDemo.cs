using System.Text;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Labs.Broker;

/// <summary>Runs the broker, both workers and two clients, and then kills a worker.</summary>
internal static class BrokerDemo
{
    public static async Task RunAsync(Demo demo)
    {
        LibzmqLoader.EnsureLoaded();

        demo.BeginStep("Start the broker, the two workers and two clients.");
        string[] ports = [.. Enumerable.Range(demo.BasePort, BrokerUpCommand.PortCount).Select(port => $"{port}")];
        var server = demo.Start("server", ["server", .. ports]);
        var primer = demo.Start("primer", ["primer", .. ports[2..]]);
        demo.Start("gcd", ["gcd", .. ports[2..]]);
        await server.ShowLineAsync("subscribed to b'isprime'");
        await server.ShowLineAsync("subscribed to b'gcd'");
        using var context = new ZmqContext();
        using var first = new Client(demo, context, "client 1");
        using var second = new Client(demo, context, "client 2");
        await WaitForSecondLineAsync("A client subscribed to all lines.");

        demo.BeginStep("The clients send requests and a chat line. Each client receives every result.");
        await first.SendAsync("isprime 7");
        await ExpectAsync("7 is prime", "The prime worker recognizes a prime.");
        await first.SendAsync("isprime 10");
        await ExpectAsync("10 is not prime", "The prime worker recognizes a composite number.");
        await second.SendAsync("gcd 12 18");
        await ExpectAsync("gcd for 12 18 is 6", "The GCD worker computes the divisor.");
        await second.SendAsync("hello");
        await ExpectAsync("hello", "The broker echoes the chat line.");

        demo.BeginStep("Kill the prime worker.");
        await primer.KillAsync();
        await first.SendAsync("isprime 11");
        await second.SendAsync("gcd 35 49");
        await ExpectAsync("gcd for 35 49 is 7", "The unanswered request does not block the broker.");

        demo.BeginStep("Start a new prime worker, and repeat the request.");
        demo.Start("primer", ["primer", .. ports[2..]]);
        await WaitForSecondLineAsync("A worker subscribed to b'isprime'.");
        await first.SendAsync("isprime 11");
        await ExpectAsync("11 is prime", "The new worker responds.");

        Task WaitForSecondLineAsync(string expected) =>
            demo.WaitUntilAsync(() => Task.FromResult(server.Lines.Where(line => line == expected).Skip(1).Any()));

        async Task ExpectAsync(string expected, string claim) =>
            demo.CheckEqual([expected, expected], [await first.ReceiveAsync(), await second.ReceiveAsync()], claim);
    }

    /// <summary>A client with the same REQ and SUB sockets as the original client.</summary>
    private sealed class Client : IDisposable
    {
        private readonly Demo _demo;
        private readonly string _name;
        private readonly ZmqSocket _inputs;
        private readonly ZmqSocket _outputs;

        public Client(Demo demo, ZmqContext context, string name)
        {
            _demo = demo;
            _name = name;
            _inputs = new ZmqSocket(context, ZmqSocketType.Request);
            _inputs.Connect(ZmqEndpoint.ForTcp("127.0.0.1", demo.BasePort));
            _outputs = new ZmqSocket(context, ZmqSocketType.Subscriber);
            _outputs.Subscribe([]);
            _outputs.Connect(ZmqEndpoint.ForTcp("127.0.0.1", demo.BasePort + 1));
        }

        /// <summary>Sends a line, and waits for its acknowledgment.</summary>
        public async Task SendAsync(string line)
        {
            _demo.Print(_name, $"> {line}");
            _inputs.Send(MessageText.Encode(line));
            await ReadAsync(_inputs);
        }

        public async Task<string> ReceiveAsync()
        {
            var line = await ReadAsync(_outputs);
            _demo.Print(_name, line);
            return line;
        }

        public void Dispose()
        {
            _inputs.Dispose();
            _outputs.Dispose();
        }

        private async Task<string> ReadAsync(ZmqSocket socket)
        {
            byte[][]? message = null;
            await _demo.WaitUntilAsync(() =>
            {
                message = socket.TryReceive();
                return Task.FromResult(message is not null);
            });
            return Encoding.UTF8.GetString(message![0]);
        }
    }
}
