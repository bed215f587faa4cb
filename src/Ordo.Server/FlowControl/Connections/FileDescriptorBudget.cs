using Ordo.Shared;

namespace Ordo.Server.FlowControl;

/// <summary>Derives connection limits from the open file limit of the process (<c>ulimit -n</c>).</summary>
/// <remarks>
/// Some descriptors are reserved for the log, outgoing peer connections and the .NET runtime. The runtime terminates
/// the process if it cannot get one.
/// </remarks>
internal readonly struct FileDescriptorBudget(int limit)
{
    private const int ReservedDescriptors = FileDescriptorLimit.ReservedDescriptors;
    private const int MinAvailableDescriptors = 100;

    /// <summary>
    /// The lowest connection limit of a port. It applies even if too few file descriptors are available, so that the
    /// port stays usable.
    /// </summary>
    private const int MinConnectionLimit = 16;

    public static FileDescriptorBudget Current { get; } = new(FileDescriptorLimit.Read());

    public int OpenFileLimit { get; } = limit;

    public void EnsureSufficient()
    {
        if (OpenFileLimit < ReservedDescriptors + MinAvailableDescriptors)
        {
            throw new ServerStartException(
                $"The open file limit is only {OpenFileLimit}, but a member needs "
                    + $"{ReservedDescriptors + MinAvailableDescriptors}. "
                    + "Raise the limit (ulimit -n 1024) and start again."
            );
        }
    }

    /// <summary>Returns the API connection limit of each member, given the number of members in the process.</summary>
    public int GetMaxApiConnections(int memberCount) =>
        Math.Max(MinConnectionLimit, GetSharePerMember(memberCount) - GetMaxPeerConnections(memberCount));

    public int GetMaxPeerConnections(int memberCount) =>
        Math.Max(MinConnectionLimit, GetSharePerMember(memberCount) / 8);

    /// <remarks>RocksDB keeps all files of the history open, so a high limit also has a larger reserve.</remarks>
    private int GetSharePerMember(int memberCount) =>
        (OpenFileLimit - Math.Max(ReservedDescriptors, OpenFileLimit / 4)) / memberCount;
}
