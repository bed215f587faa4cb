using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ordo.Classics.Hosting;
using Ordo.Classics.Machine;
using Ordo.Classics.Machine.Sequencer;

namespace Ordo.Classics.Sequencer;

/// <summary>Connects a <see cref="SequencerNode"/> to its clients and its servers.</summary>
internal sealed class SequencerHost
{
    /// <summary>How many clients are served at once. Further ones wait in the listen backlog.</summary>
    public const int MaxClients = 4096;

    /// <summary>How long a client may keep its connection after the response.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly NodeLoop<SequencerMessage> _loop;
    private readonly Dictionary<long, ServerSender> _senders;
    private readonly ConcurrentDictionary<long, TaskCompletionSource<long>> _clients = new();
    private readonly Action<string> _print;
    private long _clientCount;

    public SequencerHost(SequencerNode node, Journal journal, IEnumerable<IPEndPoint> servers, Action<string> print)
    {
        _loop = new NodeLoop<SequencerMessage>(node, journal, Send, print);
        _senders = servers.ToDictionary(server => (long)server.Port, server => new ServerSender(server, _loop, print));
        _print = print;
    }

    /// <summary>Serves the clients of a port until it is canceled.</summary>
    public Task RunAsync(Listener clients, CancellationToken stop)
    {
        _print("Sequencer is now accepting connections...");
        var senders = _senders.Values.Select(sender => (Func<CancellationToken, Task>)sender.RunAsync);
        return TaskGroup.RunAsync([_loop.RunAsync, .. senders, token => clients.RunAsync(ServeAsync, token)], stop);
    }

    /// <summary>Discards the client's input. Closing with unread input would reset the connection.</summary>
    private static async Task DrainAsync(Socket client)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout);
        var buffer = new byte[Wire.MaxMessageBytes];
        while (await client.ReceiveAsync(buffer, timeout.Token) > 0)
        {
            await Task.Yield(); // A client that floods its connection must not occupy a thread.
        }
    }

    /// <summary>Serves a client. The connection itself is the request, because some clients send nothing.</summary>
    private async Task ServeAsync(Socket client, CancellationToken stop)
    {
        try
        {
            var from = (IPEndPoint)client.RemoteEndPoint!;
            _print($"Getid Req Received from client {from.Port} {from.Address}");
            var id = await GetIdAsync(stop);
            await client.SendAsync(Wire.Encode(id), stop);
            _print("And back to client");

            // The side that closes first enters TIME_WAIT. Here that does not use up the client's ephemeral ports.
            client.Shutdown(SocketShutdown.Send);
            await DrainAsync(client);
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            // The client has left or keeps its connection for too long, or the sequencer is stopping.
        }
        finally
        {
            client.Dispose();
        }
    }

    private async Task<long> GetIdAsync(CancellationToken stop)
    {
        var number = Interlocked.Increment(ref _clientCount);
        var response = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _clients[number] = response;
        await _loop.ReceiveAsync(Address.Client(number), SequencerMessage.Request, stop);
        return await response.Task.WaitAsync(stop);
    }

    private void Send(Address to, SequencerMessage message)
    {
        if (!to.IsClient)
        {
            _senders[to.Number].Send(message.Id);
        }
        else if (_clients.TryRemove(to.Number, out var response))
        {
            response.SetResult(message.Id);
        }
    }
}
