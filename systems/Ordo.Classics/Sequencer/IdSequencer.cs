using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.Classics.Hosting;
using Ordo.Client;
using Ordo.Hosting;

namespace Ordo.Classics.Sequencer;

/// <summary>
/// The sequencer (specs/s01 §5): each connection gets the next id, once every server that lives has delivered it.
/// </summary>
internal sealed class IdSequencer(ITopic ids, IReadOnlyList<IPEndPoint> servers, Action<string> print)
{
    private static readonly TimeSpan ConnectAgainAfter = TimeSpan.FromMilliseconds(200);

    private readonly Deliveries _deliveries = new(servers.Count);

    /// <summary>Serves clients, as soon as it has tried to reach every server, until told to stop.</summary>
    /// <exception cref="PortException">The port is taken, or is none of this machine.</exception>
    public async Task RunAsync(IPEndPoint address, CancellationToken stop)
    {
        var tried = servers
            .Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            .ToList();
        var following = Task.WhenAll(tried.Select((server, number) => FollowAsync(number, server, stop)));
        await Task.WhenAll(tried.Select(server => server.Task));
        await using var clients = new ServerPorts();
        clients.Listen(address, AnswerAsync);
        await clients.StartAsync(stop);
        print("Sequencer is now accepting connections...");
        await following;
    }

    /// <summary>Serves a client. What it sends means nothing: the connection is the request.</summary>
    private async Task AnswerAsync(ConnectionContext client)
    {
        var from = (IPEndPoint)client.RemoteEndPoint!;
        print($"Getid Req Received from client {from.Port} {from.Address}");
        try
        {
            var id = await ids.PublishAsync($"{from}");
            foreach (var server in servers)
            {
                print($"Broadcasting to server {server.Port}");
            }

            await _deliveries.WaitAsync(id);
            await client.SendAsync($"{id}");
            print("And back to client");
            await client.LeftAsync();
        }
        catch (OrdoException failure)
        {
            print($"No id for client {from.Port} {from.Address}: {failure.Message}");
        }
    }

    /// <summary>Connects to a server, again and again.</summary>
    private async Task FollowAsync(int number, TaskCompletionSource tried, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await FollowOnceAsync(number, tried, stop);
            }
            catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
            {
                // The server is gone or the sequencer stops.
            }

            _deliveries.Lose(number);
            tried.TrySetResult();
            await Task.Delay(ConnectAgainAfter, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowOnceAsync(int number, TaskCompletionSource tried, CancellationToken stop)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(servers[number], stop);
        using var lines = new StreamReader(connection.GetStream(), Encoding.ASCII);
        for (var isFirst = true; await lines.ReadLineAsync(stop) is { } line; isFirst = false)
        {
            if (!long.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            {
                throw new IOException($"{servers[number]} is no server of this sequencer.");
            }

            _deliveries.Report(number, id);
            tried.TrySetResult();
            if (!isFirst)
            {
                print($"{servers[number].Port} Server is sending the id b'{id}'");
            }
        }
    }
}
