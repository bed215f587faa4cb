using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// The ports of a local cluster. They are checked before any member starts, so that a conflict causes one clear error.
/// </summary>
internal static class ClusterPorts
{
    private const int PortsPerMember = 10;

    /// <summary>Finds a base port for which the ports of all members are currently free.</summary>
    public static int FindFreeBasePort(int members) =>
        LocalPorts.FindFreePortRangeStart((members + 1) * PortsPerMember);

    /// <exception cref="CommandException">A port is in use or cannot be bound.</exception>
    public static void EnsureFree(IReadOnlyList<ClusterFileMember> members)
    {
        foreach (var endPoint in GetEndPoints(members))
        {
            if (LocalPorts.GetBindError(endPoint) is { } failure)
            {
                var reason =
                    failure.SocketErrorCode == SocketError.AddressAlreadyInUse
                        ? "is taken"
                        : $"cannot be used ({failure.Message})";
                throw new CommandException(
                    $"Port {endPoint} {reason}. Stop the program that uses it, or choose other ports with "
                        + "--base-port. An existing cluster keeps its ports, so changing ports also requires "
                        + "another --data "
                        + "directory."
                );
            }
        }
    }

    /// <summary>Returns the connection string for ZooKeeper clients, or null if no member opens that port.</summary>
    public static string? GetZooKeeperConnectionString(IEnumerable<ClusterFileMember> members)
    {
        var addresses = members
            .Where(member => member.ZooKeeperPort > 0)
            .Select(member => $"{member.UrlHost}:{member.ZooKeeperPort}")
            .ToList();
        return addresses.Count == 0 ? null : string.Join(',', addresses);
    }

    private static IEnumerable<IPEndPoint> GetEndPoints(IReadOnlyList<ClusterFileMember> members)
    {
        foreach (var member in members)
        {
            if (IPAddress.TryParse(member.Address, out var address))
            {
                foreach (var (_, port) in member.GetOpenPorts())
                {
                    yield return new IPEndPoint(address, port);
                }
            }
        }
    }
}
