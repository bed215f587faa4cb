using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Shared;

namespace Ordo.Server.Multiplexing;

/// <summary>The way of a connection from the endpoint that accepted it to the one that speaks HTTP/2.</summary>
/// <remarks>To Kestrel it is an address to listen at; no socket belongs to it.</remarks>
internal sealed class HandOver(EndPoint port) : EndPoint
{
    private const int MaxUnderWay = 64; // Kestrel takes them out at once; when it does not, the next one waits.

    private readonly Channel<ConnectionContext> _underWay = Channel.CreateBounded<ConnectionContext>(MaxUnderWay);

    /// <summary>Hands a connection over, and waits for its end; a port that stops aborts it instead.</summary>
    public async Task PassAsync(ConnectionContext connection)
    {
        await using var handed = new Handed(connection);
        try
        {
            await _underWay.Writer.WriteAsync(handed);
        }
        catch (ChannelClosedException)
        {
            connection.Abort();
            return;
        }

        await handed.Ended;
    }

    public override string ToString() => $"{port} (HTTP/2)";

    internal sealed class ListenerFactory : IConnectionListenerFactory, IConnectionListenerFactorySelector
    {
        public bool CanBind(EndPoint endpoint) => endpoint is HandOver;

        public ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint,
            CancellationToken cancellationToken = default
        ) => ValueTask.FromResult<IConnectionListener>(new Listener((HandOver)endpoint));
    }

    private sealed class Listener(HandOver handOver) : IConnectionListener
    {
        public EndPoint EndPoint => handOver;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await handOver._underWay.Reader.WaitToReadAsync(cancellationToken))
            {
                if (handOver._underWay.Reader.TryRead(out var connection))
                {
                    return connection;
                }
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            handOver._underWay.Writer.TryComplete();
            return ValueTask.CompletedTask;
        }

        public async ValueTask DisposeAsync()
        {
            handOver._underWay.Writer.TryComplete();
            while (handOver._underWay.Reader.TryRead(out var connection))
            {
                connection.Abort();
                await connection.DisposeAsync();
            }
        }
    }

    /// <summary>A connection as the endpoint of HTTP/2 sees it; the endpoint that accepted it closes it.</summary>
    private sealed class Handed(ConnectionContext accepted) : PassedConnection(accepted)
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Ended => _ended.Task;

        /// <summary>The accepting endpoint's features, over which the endpoint of HTTP/2 lays its own.</summary>
        public override IFeatureCollection Features { get; } = new FeatureCollection(accepted.Features);

        public override ValueTask DisposeAsync()
        {
            _ended.TrySetResult();
            return base.DisposeAsync();
        }
    }
}
