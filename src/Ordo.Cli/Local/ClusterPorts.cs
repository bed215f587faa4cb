using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// Looks whether the ports of a cluster are free before anything is started, so that a taken one is one clear line.
/// </summary>
internal static class ClusterPorts
{
    private const int PortsPerMember = 10;

    /// <summary>A base port above which the API and peer ports of that many members are free now.</summary>
    public static int FindFreeBasePort(int members) =>
        LocalPorts.FindFreePortRangeStart((members + 1) * PortsPerMember);

    /// <exception cref="CommandException">One is taken.</exception>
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
                    $"Port {endPoint} {reason}: end what listens there, or choose other ports with --base-port (a cluster that exists keeps its own; give another --data too)."
                );
            }
        }
    }

    private static IEnumerable<IPEndPoint> GetEndPoints(IReadOnlyList<ClusterFileMember> members)
    {
        foreach (var member in members)
        {
            if (IPAddress.TryParse(member.Address, out var address))
            {
                yield return new IPEndPoint(address, member.ApiPort);
                yield return new IPEndPoint(address, member.PeerPort);
            }
        }
    }
}
