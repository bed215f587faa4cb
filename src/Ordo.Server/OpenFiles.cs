using Ordo.Shared;

namespace Ordo.Server;

/// <summary>The connections that a process has room for by its limit of open files (<c>ulimit -n</c>).</summary>
/// <remarks>
/// Log, peers and the runtime must always get another file: the runtime ends a process that finds none left.
/// </remarks>
internal readonly struct OpenFiles(int limit)
{
    private const int Reserve = FileDescriptorLimit.Reserve;
    private const int LeastAboveReserve = 100;
    private const int Least = 16; // Even where that may be too many: a port that takes nobody is of no use.

    public static OpenFiles OfProcess { get; } = new(FileDescriptorLimit.Read());

    public int Limit { get; } = limit;

    public void ExpectEnough()
    {
        if (Limit < Reserve + LeastAboveReserve)
        {
            throw new ServerStartException(
                $"This process may have only {Limit} files open, and a member needs {Reserve + LeastAboveReserve}: raise the limit (ulimit -n 1024), and start again."
            );
        }
    }

    /// <summary>Connections to the API port of each member, when so many share the process.</summary>
    public int ApiConnections(int members) => Math.Max(Least, Share(members) - PeerConnections(members));

    public int PeerConnections(int members) => Math.Max(Least, Share(members) / 8);

    private int Share(int members) => (Limit - Reserve) / members;
}
