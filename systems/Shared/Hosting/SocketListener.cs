using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>A TCP port that starts a handler for each connection.</summary>
/// <remarks>
/// The listener uses a plain socket, which is cheaper to start than Kestrel. That matters because dozens of server
/// processes may start at once.
/// </remarks>
internal sealed class SocketListener : IDisposable
{
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly Socket _socket;
    private readonly SemaphoreSlim _handlerSlots;
    private readonly InboundConnectionLimiter.ServerConnections _connections;

    /// <summary>Starts listening. Connections wait in the backlog until <see cref="RunAsync"/> is called.</summary>
    /// <param name="address">The address to listen on.</param>
    /// <param name="maxConnections">
    /// How many connections may be open. At the limit, <see cref="InboundConnectionLimiter"/> chooses a connection to
    /// close.
    /// </param>
    /// <param name="maxHandlers">How many handlers may run at once. Further connections wait in the backlog.</param>
    /// <exception cref="ListenException">The port is taken, or the address does not belong to this machine.</exception>
    public SocketListener(IPEndPoint address, int maxConnections, int maxHandlers)
    {
        _connections = new InboundConnectionLimiter.ServerConnections(InboundConnectionLimiter.Shared, maxConnections);
        _handlerSlots = new SemaphoreSlim(maxHandlers);
        _socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
            {
                _socket.DualMode = true;
            }

            // .NET sets SO_REUSEADDR on Unix, so connections in TIME_WAIT do not prevent a restart.
            _socket.Bind(address);
            _socket.Listen();
        }
        catch (SocketException error)
        {
            _socket.Dispose();
            throw new ListenException(
                error.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? $"The address {address} is taken. Stop the program that listens there, or choose another port."
                    : $"Cannot listen on {address}: {error.Message}. Choose another host or port."
            );
        }
    }

    /// <summary>Serves a connection, which the listener closes afterward.</summary>
    /// <param name="connection">The accepted socket.</param>
    /// <param name="entry">The connection's entry in the <see cref="InboundConnectionLimiter"/>.</param>
    /// <param name="cancellation">Is canceled if the connection is evicted or the server stops.</param>
    public delegate Task ConnectionHandler(
        Socket connection,
        InboundConnectionLimiter.Entry entry,
        CancellationToken cancellation
    );

    /// <summary>Accepts connections until the caller cancels <paramref name="stop"/>.</summary>
    /// <param name="handle">Serves each connection.</param>
    /// <param name="stop">Ends the loop and all handlers.</param>
    public async Task RunAsync(ConnectionHandler handle, CancellationToken stop)
    {
        while (true)
        {
            await _handlerSlots.WaitAsync(stop);
            try
            {
                _ = HandleAsync(await _socket.AcceptAsync(stop));
            }
            catch (SocketException)
            {
                // The peer has already reset the connection, or the process has run out of file descriptors.
                _handlerSlots.Release();
                await Task.Delay(AcceptRetryDelay, stop);
            }
        }

        async Task HandleAsync(Socket connection)
        {
            // Do not dispose this token source, because evicting the connection may cancel it after the handler has
            // ended. The source has no timer, so nothing leaks.
            var connectionCancellation = new CancellationTokenSource();
            using var stopRegistration = stop.Register(connectionCancellation.Cancel);
            var entry = _connections.AddAndEvictIfFull(() =>
            {
                connectionCancellation.Cancel();
                connection.Dispose();
            });
            try
            {
                await handle(connection, entry, connectionCancellation.Token);
            }
            catch (Exception error)
                when (error is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
            {
                // The peer has left or is too slow, the connection was closed to admit another, or the server is
                // stopping. In each case, only the cleanup below is needed.
            }
            finally
            {
                connection.Dispose();
                // Stop counting this connection before accepting the next. Otherwise the limit could still appear to be
                // reached, and another connection would be closed needlessly.
                entry.Dispose();
                _handlerSlots.Release();
            }
        }
    }

    public void Dispose() => _socket.Dispose();
}
