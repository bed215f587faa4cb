using System.Net;
using Ordo.Client.Connections;

namespace Ordo.Client;

/// <summary>Chooses where the <see cref="LeaseRenewer"/> connects next. Only the renewer's thread uses it.</summary>
/// <remarks>
/// A round tries each IP address of each member once. It starts at the client's current connection, whose address is
/// known even while DNS is down.
/// </remarks>
internal sealed class AddressRotation(MemberConnectionManager connections, TimeProvider clock)
{
    private readonly HashSet<Target> _tried = [];
    private readonly Dictionary<string, IPAddress[]> _ipsByHost = [];
    private Target? _latest;

    /// <exception cref="IOException">No IP address is known.</exception>
    public Target GetNext(TimeSpan lookupTimeout)
    {
        _latest = ListTargets(lookupTimeout).Except(_tried).FirstOrDefault();
        if (_latest is null)
        {
            _tried.Clear();
            _ipsByHost.Clear();
            _latest = ListTargets(lookupTimeout).FirstOrDefault() ?? throw new IOException("No host name resolves.");
        }

        _tried.Add(_latest);
        return _latest;
    }

    /// <summary>Starts a new round, so that all other addresses come next if the latest one fails.</summary>
    public void RecordSuccess()
    {
        _tried.RemoveWhere(target => target != _latest);
        _ipsByHost.Clear();
    }

    private IEnumerable<Target> ListTargets(TimeSpan lookupTimeout)
    {
        if (connections.CurrentConnection is { EndPoint: { } endPoint } current)
        {
            yield return new Target(current.Address, endPoint);
        }

        foreach (var address in connections.GetKnownAddresses())
        {
            var host = address.IdnHost;
            if (!_ipsByHost.TryGetValue(host, out var ips))
            {
                ips = IPAddress.TryParse(host, out var literal) ? [literal] : Resolve(host, lookupTimeout);
                _ipsByHost.Add(host, ips);
            }

            foreach (var ip in ips)
            {
                yield return new Target(address, new IPEndPoint(ip, address.Port));
            }
        }
    }

    /// <summary>Returns nothing after a failure. The lookup has its own thread, as it cannot be interrupted.</summary>
    private IPAddress[] Resolve(string host, TimeSpan timeout)
    {
        IPAddress[] ips = [];
        var lookup = DedicatedThread.RunAsync("Ordo DNS", () => ips = Dns.GetHostAddresses(host));
#pragma warning disable VSTHRD002 // The thread is dedicated, so the wait cannot deadlock.
        Task.WaitAny([lookup, Task.Delay(timeout, clock)], CancellationToken.None);
#pragma warning restore VSTHRD002
        return lookup.Exception is null ? ips : [];
    }

    public sealed record Target(Uri Address, IPEndPoint EndPoint);
}
