using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Client.Connections;

namespace Ordo.Client;

/// <summary>Finds a member for the <see cref="LeaseRenewer"/>, without the thread pool.</summary>
/// <remarks>
/// The attempts overlap, as in RFC 8305 (Happy Eyeballs). Each has its own thread, so a silent address or a hung DNS
/// query delays the next attempt only briefly.
/// </remarks>
internal sealed partial class LeaseConnector(
    IClientTransport transport,
    MemberConnectionManager connections,
    ClientSettings settings,
    ILogger logger
)
{
    // A member without a quorum accepts connections, but cannot renew. What has failed last is therefore tried last.
    private readonly ConcurrentDictionary<Uri, long> _lastFailureByAddress = new();
    private readonly ConcurrentDictionary<IPEndPoint, long> _lastFailureByEndPoint = new();
    private long _failureCount;

    /// <summary>The network connection of the client's other calls, if it is open. It needs the thread pool.</summary>
    public MemberChannel? SharedChannel => transport.SupportsFailover ? connections.CurrentConnection?.Channel : null;

    /// <summary>Connects to the first member of the client's cluster that answers. Returns null if none does.</summary>
    /// <param name="attemptDelay">How long an attempt may take before the next one starts.</param>
    public ILeaseConnection? TryConnect(TimeSpan attemptDelay, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!transport.SupportsFailover)
        {
            return TryConnectInProcess();
        }

        var race = new ConnectionRace(settings.RealClock, attemptDelay, timeout);
        using var registration = cancellationToken.Register(() => race.End());
        var addresses = connections.GetKnownAddresses().OrderBy(_lastFailureByAddress.GetValueOrDefault);
        try
        {
            race.Run(addresses, address =>
                race.Run(GetEndPoints(address), endPoint => Attempt(race, address, endPoint))
            );
        }
        catch (TaskSchedulerException)
        {
            // The process cannot start another thread at the moment. The renewer will try again.
        }

        return race.End();
    }

    /// <summary>Closes a connection whose call has failed.</summary>
    public void Abandon(ILeaseConnection connection, Exception failure)
    {
        if (connection is NetworkLeaseConnection network)
        {
            var failureNumber = Interlocked.Increment(ref _failureCount);
            _lastFailureByAddress[network.Address] = failureNumber;
            _lastFailureByEndPoint[network.EndPoint] = failureNumber;
            LogFailure(logger, network.Address, failure.Message);
        }

        connection.Dispose();
    }

    public void ReportRepeatedFailures() => LogRepeatedFailures(logger);

    [LoggerMessage(
        EventId = 51,
        Level = LogLevel.Warning,
        Message = "Renewing leases keeps failing, so locks may be lost. Check the cluster and the credentials."
    )]
    private static partial void LogRepeatedFailures(ILogger logger);

    [LoggerMessage(EventId = 50, Level = LogLevel.Debug, Message = "Cannot renew leases at {Address}: {Reason}")]
    private static partial void LogFailure(ILogger logger, Uri address, string reason);

    private InProcessLeaseConnection? TryConnectInProcess()
    {
        try
        {
            return new InProcessLeaseConnection(transport.Connect(settings.Endpoints[0]));
        }
        catch (MemberCallException)
        {
            return null; // The member is not running.
        }
    }

    /// <summary>Includes the IP address of the client's main connection, so that leases survive a DNS outage.</summary>
    private IEnumerable<IPEndPoint> GetEndPoints(Uri address)
    {
        var main = connections.CurrentConnection;
        var known = main?.Address == address ? main.EndPoint : null;
        var hasFailedLast =
            known is not null
            && _lastFailureByEndPoint.TryGetValue(known, out var failureNumber)
            && failureNumber == _lastFailureByAddress.GetValueOrDefault(address);
        if (known is not null && !hasFailedLast)
        {
            yield return known;
        }

        foreach (var endPoint in Resolve(address).Where(endPoint => !endPoint.Equals(known)))
        {
            yield return endPoint;
        }

        if (hasFailedLast)
        {
            yield return known!;
        }
    }

    private IEnumerable<IPEndPoint> Resolve(Uri address)
    {
        try
        {
            var host = address.IdnHost;
            var ips = IPAddress.TryParse(host, out var literal) ? [literal] : Dns.GetHostAddresses(host);
            return ips.Select(ip => new IPEndPoint(ip, address.Port)).OrderBy(_lastFailureByEndPoint.GetValueOrDefault);
        }
        catch (SocketException failure)
        {
            LogFailure(logger, address, failure.Message);
            return [];
        }
    }

    private void Attempt(ConnectionRace race, Uri address, IPEndPoint endPoint)
    {
        NetworkLeaseConnection? connection = null;
        try
        {
            connection = new NetworkLeaseConnection(address, endPoint, connections.ClusterId!, settings);
            connections.LearnMembers(address, connection.GetCluster(race.Ended));
            if (race.TryWin(connection))
            {
                connection = null;
            }
        }
        catch (Exception failure) when (failure is RpcException or SocketException)
        {
            LogFailure(logger, address, failure.Message);
        }
        finally
        {
            connection?.Dispose();
        }
    }
}
