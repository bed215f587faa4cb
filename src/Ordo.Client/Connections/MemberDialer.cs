using System.Net;
using System.Net.Sockets;
using Grpc.Core;

namespace Ordo.Client.Connections;

/// <summary>Opens a connection to a given member over the network.</summary>
/// <param name="createStallDetector">Creates the detector that watches a new connection.</param>
internal sealed class MemberDialer(
    ClientSettings settings,
    IClientTransport transport,
    ClusterBinding cluster,
    Func<MemberConnection, StallDetector> createStallDetector
)
{
    private readonly HostConnector _hostConnector = new(settings.Clock)
    {
        AttemptDelay = settings.ConnectionAttemptDelay,
    };

    /// <summary>
    /// Connects to the first IP address of a member that returns the cluster status. A TCP handshake is not enough,
    /// because the kernel completes it for a frozen process too.
    /// </summary>
    /// <param name="timeout">The time limit for resolving the name, and for each IP address.</param>
    /// <exception cref="MemberCallException">No address returned the status.</exception>
    public async Task<OpenedConnection> OpenAsync(Uri address, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var host = new DnsEndPoint(address.IdnHost, address.Port);
            var addresses = await settings
                .ResolveHost(host.Host, cancellationToken)
                .WaitAsync(timeout, settings.Clock, cancellationToken)
                .ConfigureAwait(false);
            return await _hostConnector
                .ConnectAsync(host, addresses, OpenAtAsync, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException)
        {
            var reason = failure is TimeoutException ? "The lookup of the host name timed out." : failure.Message;
            throw new MemberCallException(StatusCode.Unavailable, reason, failure) { WasRequestSent = false };
        }

        async Task<OpenedConnection> OpenAtAsync(IPEndPoint endPoint, CancellationToken attemptToken)
        {
            var channel = CreateChannel(address, endPoint);
            try
            {
                var status = await channel
                    .CallUnaryAsync(ReadInvoker.GetClusterRpc, new(), timeout, attemptToken)
                    .ConfigureAwait(false);
                var connection = new MemberConnection(address, channel)
                {
                    EndPoint = endPoint,
                    MemberId = status.Responder,
                };
                channel.StallDetector = createStallDetector(connection);
                channel.StallDetector.AddResponder(status.Responder);
                channel.LongCallRouter = new LongCallRouter(connection, () => CreateExtraConnection(address, endPoint));
                return new OpenedConnection(connection, status);
            }
            catch
            {
                channel.Dispose();
                throw;
            }
        }
    }

    private MemberChannel CreateChannel(Uri address, IPEndPoint endPoint) =>
        new(transport.Connect(address, endPoint), settings.Clock, cluster.AddClusterId);

    private MemberConnection CreateExtraConnection(Uri address, IPEndPoint endPoint)
    {
        var extra = new MemberConnection(address, CreateChannel(address, endPoint)) { IsExtra = true };
        extra.Channel.StallDetector = createStallDetector(extra);

        // The detector learns from this probe which member the proxy has chosen.
        _ = DetachedExecutionContext.RunAsync(extra.Channel.StallDetector.ProbeAsync);
        return extra;
    }
}
