using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.FileSystem;

/// <summary>The leader-to-follower port, which carries Zab. A follower opens a connection for each session.</summary>
/// <remarks>
/// Zab needs the messages of a session in order and without gaps. Two servers therefore share at most one connection.
/// The connection is closed as soon as a message cannot be queued. Reading from a new connection starts only after the
/// previous connection has ended.
/// </remarks>
internal sealed class ZabTransport(
    IReadOnlyList<FilesServerConfig> peers,
    NodeEventLoop<Message> loop,
    CancellationToken stop
)
{
    /// <summary>
    /// The maximum number of messages queued for one peer. If the queue overflows, this server closes the connection.
    /// The follower catches up after it reconnects.
    /// </summary>
    private const int MaxQueuedMessages = 64 * 1024;

    private readonly Dictionary<int, FilesServerConfig> _peerConfigs = peers.ToDictionary(peer => peer.Number);
    private readonly Dictionary<int, Connection> _connections = [];
    private readonly Lock _lock = new();

    public void Send(int peer, Message message)
    {
        lock (_lock)
        {
            if (message is FollowerInfo)
            {
                var (outgoing, previous) = ReplaceConnection(peer, isIncoming: false);
                _ = Task.Run(
                    () => ConnectToLeaderAndExchangeAsync(_peerConfigs[peer], outgoing, previous),
                    CancellationToken.None
                );
            }

            if (_connections.TryGetValue(peer, out var connection) && !connection.SendQueue.Writer.TryWrite(message))
            {
                connection.Close();
            }
        }
    }

    /// <summary>Serves an incoming connection, which must start with <c>follower_info</c> from a peer.</summary>
    public async Task ServeConnectionAsync(ConnectionContext incoming)
    {
        var (input, output) = (incoming.Transport.Input, incoming.Transport.Output);
        if (
            await PeerStream.ReadAsync(input, stop) is FollowerInfo info
            && _peerConfigs.ContainsKey(info.SenderRank.ServerNumber)
        )
        {
            KestrelHost.MarkConnectionActive(incoming);
            var (connection, previous) = ReplaceConnection(info.SenderRank.ServerNumber, isIncoming: true);
            await RunConnectionAsync(connection, previous, async cancellation =>
            {
                await loop.PostMessageAsync(connection.PeerAddress, info, cancellation);
                await ExchangeMessagesAsync<FollowerMessage>(connection, input, output, cancellation);
            });
        }
    }

    private Task ConnectToLeaderAndExchangeAsync(FilesServerConfig leader, Connection connection, Task previous) =>
        RunConnectionAsync(connection, previous, async cancellation =>
        {
            await using var stream = await PeerStream.ConnectAsync(leader.Host, leader.LeaderPort, cancellation);
            var (input, output) = (PipeReader.Create(stream), PipeWriter.Create(stream));
            await ExchangeMessagesAsync<LeaderMessage>(connection, input, output, cancellation);
        });

    /// <summary>
    /// Registers a new connection to a peer and closes the previous one. Returns the new connection and a task that
    /// completes when the previous connection has ended.
    /// </summary>
    private (Connection Connection, Task Previous) ReplaceConnection(int peer, bool isIncoming)
    {
        lock (_lock)
        {
            if (_connections.Remove(peer, out var previous))
            {
                // Report the end of the old connection only if the peer opened the new one. If this server opened the
                // new connection, its node would take the report to mean that the new session had failed.
                previous.ShouldReportDisconnect = isIncoming;
                previous.Close();
            }

            var connection = new Connection(Address.ForNode(peer));
            _connections[peer] = connection;
            return (connection, previous?.ConnectionEndedSignal.Task ?? Task.CompletedTask);
        }
    }

    private async Task RunConnectionAsync(Connection connection, Task previous, Func<CancellationToken, Task> exchange)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await previous;
        var exchangeTask = exchange(cancellation.Token);
        await Task.WhenAny(exchangeTask, connection.CloseRequestedSignal.Task);
        connection.Close();
        await cancellation.CancelAsync();
        try
        {
            await exchangeTask;
        }
        catch (Exception error) when (PeerStream.IsConnectionError(error))
        {
            // The cause of the error is not needed, because the node handles all disconnects in the same way.
        }
        finally
        {
            if (connection.ShouldReportDisconnect)
            {
                var reportTask = loop.PostDisconnectAsync(connection.PeerAddress, stop).AsTask();
                await reportTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The server may be stopping.
            }

            connection.ConnectionEndedSignal.SetResult();
        }
    }

    /// <summary>Reads and writes until the connection fails or a message of the wrong kind arrives.</summary>
    private async Task ExchangeMessagesAsync<TIncoming>(
        Connection connection,
        PipeReader input,
        PipeWriter output,
        CancellationToken cancellation
    )
        where TIncoming : Message
    {
        Task[] loops = [ReceiveAllAsync(), SendAllAsync()];
        await Task.WhenAny(loops);
        connection.Close();
        await Task.WhenAll(loops);

        async Task ReceiveAllAsync()
        {
            while (await PeerStream.ReadAsync(input, cancellation) is TIncoming message and not FollowerInfo)
            {
                await loop.PostMessageAsync(connection.PeerAddress, message, cancellation);
            }
        }

        async Task SendAllAsync()
        {
            while (await connection.SendQueue.Reader.WaitToReadAsync(cancellation))
            {
                await PeerStream.WriteQueuedAsync(connection.SendQueue.Reader, output, cancellation);
            }
        }
    }

    private sealed class Connection(Address peer)
    {
        public Address PeerAddress => peer;
        public Channel<Message> SendQueue { get; } = Channel.CreateBounded<Message>(MaxQueuedMessages);

        /// <summary>Completes when the connection is to be closed.</summary>
        public TaskCompletionSource CloseRequestedSignal { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when the connection has posted its last input to the node.</summary>
        public TaskCompletionSource ConnectionEndedSignal { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool ShouldReportDisconnect { get; set; } = true;

        /// <summary>
        /// Requests that the connection be closed. The send queue rejects all later messages, so the peer never
        /// receives a message that follows a dropped one.
        /// </summary>
        public void Close()
        {
            SendQueue.Writer.TryComplete();
            CloseRequestedSignal.TrySetResult();
        }
    }
}
