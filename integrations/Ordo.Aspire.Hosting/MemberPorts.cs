using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Ordo.Aspire.Hosting;

/// <summary>The API ports that <c>ordo up --base-port</c> gives to the members of a cluster.</summary>
internal sealed class MemberPorts
{
    private const int MaxMembers = 9;
    private const int MaxBasePort = 65_000;
    private const int PortsPerMember = 10;
    private const int PortsPerCluster = 100;
    private const int StandardBasePort = 7400;

    // Derived ports stay below the range that operating systems use for outgoing connections.
    private const int FirstDerivedBasePort = 11_000;
    private const int DerivedBasePortCount = 200;

    /// <summary>How long to wait for a port. The cluster of the previous run may still be stopping.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly string _clusterName;

    public MemberPorts(string clusterName, int members, int basePort)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(members, MaxMembers);
        ArgumentOutOfRangeException.ThrowIfLessThan(basePort, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(basePort, MaxBasePort);
        _clusterName = clusterName;
        BasePort = basePort;
        ApiPorts = [.. Enumerable.Range(1, members).Select(id => basePort + (PortsPerMember * id))];
    }

    public int BasePort { get; }

    public IReadOnlyList<int> ApiPorts { get; }

    /// <summary>
    /// A cluster stores its ports, so it needs the same ones in every run. The default therefore depends only on the
    /// name, and not on the other resources. Changing this function would stop existing clusters from starting.
    /// </summary>
    public static int GetDefaultBasePort(string clusterName)
    {
        if (clusterName == "ordo")
        {
            return StandardBasePort;
        }

        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(clusterName));
        return FirstDerivedBasePort + (PortsPerCluster * (hash[0] % DerivedBasePortCount));
    }

    public void EnsureNotUsedBy(IEnumerable<IResource> resources)
    {
        foreach (var resource in resources)
        {
            foreach (var endpoint in resource.Annotations.OfType<EndpointAnnotation>())
            {
                if (endpoint.Port is { } port && ApiPorts.Contains(port))
                {
                    throw new ArgumentException(
                        $"The Ordo cluster '{_clusterName}' and the resource '{resource.Name}' both use port {port}. "
                            + "Pass another basePort to AddOrdo."
                    );
                }
            }
        }
    }

    /// <summary>Waits briefly for the API ports to become free, and throws if one of them does not.</summary>
    /// <remarks>
    /// <c>ordo up</c> checks all of its ports too, but that is too late for these. If another Ordo cluster has them,
    /// the health checks would pass in the meantime, and the application would get its numbers from that cluster.
    /// </remarks>
    public async Task WaitUntilFreeAsync(TimeProvider clock, CancellationToken cancellationToken)
    {
        var startedAt = clock.GetTimestamp();
        foreach (var port in ApiPorts)
        {
            while (IsInUse(port))
            {
                if (clock.GetElapsedTime(startedAt) >= ReleaseTimeout)
                {
                    throw new DistributedApplicationException(
                        $"The Ordo cluster '{_clusterName}' cannot start, because port {port} is in use. Stop the "
                            + "program that uses it, such as 'ordo up' or another AppHost. If this cluster has never "
                            + "started, you can pass another basePort to AddOrdo instead."
                    );
                }

                await Task.Delay(PollInterval, clock, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static bool IsInUse(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return false;
        }
        catch (SocketException failure)
        {
            // `ordo up` reports all other errors.
            return failure.SocketErrorCode == SocketError.AddressAlreadyInUse;
        }
    }
}
