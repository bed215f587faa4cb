using Ordo.Shared;

namespace Ordo.Server;

/// <summary>The connections that a process has room for by its limit of open files (<c>ulimit -n</c>).</summary>
/// <remarks>
/// Log, peers and the runtime must always get another file: the runtime ends a process that finds none left.
/// </remarks>
internal readonly struct FileDescriptorBudget(int limit)
{
    private const int ReservedDescriptors = FileDescriptorLimit.ReservedDescriptors;
    private const int MinAvailableDescriptors = 100;
    private const int MinConnectionLimit = 16; // Even where that may be too many: a port that takes nobody is of no use.

    public static FileDescriptorBudget Current { get; } = new(FileDescriptorLimit.Read());

    public int OpenFileLimit { get; } = limit;

    public void EnsureSufficient()
    {
        if (OpenFileLimit < ReservedDescriptors + MinAvailableDescriptors)
        {
            throw new ServerStartException(
                $"This process may have only {OpenFileLimit} files open, and a member needs {ReservedDescriptors + MinAvailableDescriptors}: raise the limit (ulimit -n 1024), and start again."
            );
        }
    }

    /// <summary>Connections to the API port of each member, when so many share the process.</summary>
    public int GetMaxApiConnections(int memberCount) =>
        Math.Max(MinConnectionLimit, GetSharePerMember(memberCount) - GetMaxPeerConnections(memberCount));

    public int GetMaxPeerConnections(int memberCount) =>
        Math.Max(MinConnectionLimit, GetSharePerMember(memberCount) / 8);

    private int GetSharePerMember(int memberCount) => (OpenFileLimit - ReservedDescriptors) / memberCount;
}
