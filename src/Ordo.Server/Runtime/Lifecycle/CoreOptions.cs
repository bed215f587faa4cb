using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>Derives the options of the two pure state machines from the settings and the size of the volume.</summary>
internal static class CoreOptions
{
    /// <exception cref="MemberInvariantException">The volume is too small for the disk budget.</exception>
    public static LifecycleOptions ForLifecycle(OrdoMemberOptions options, IDisk disk)
    {
        var volumeBytes = GetVolumeBytes(options, disk);
        if (DiskBudget.ToMinVolumeSize(options.DiskBytes) is var neededBytes && neededBytes > volumeBytes)
        {
            throw new MemberInvariantException(
                $"quotas:diskBytes is {options.DiskBytes:N0}, which needs a volume of {neededBytes:N0} bytes, because "
                    + $"compactions and the log take extra space. The volume of {options.DataDirectory} has "
                    + $"{volumeBytes:N0} bytes. Enlarge the volume, lower the setting, or remove it to use a quarter "
                    + "of the volume."
            );
        }

        // A new member normally listens for an existing cluster before it can be initialized. No cluster can
        // contact a member without a peer port, so such a member skips that discovery period.
        var hasPeerPort = options.SelfMemberEntry.PeerPort != 0;
        return new LifecycleOptions
        {
            Members =
            [
                .. options.Members.Select(member => new MemberEntry(
                    new MemberId(member.Id),
                    DirectoryId: default,
                    PeerAddress: MemberAddress.Format(member.PeerEndPoint),
                    ApiAddress: member.ApiAddress
                )),
            ],
            LogBackend = options.LogBackend.Factory,
            PeerHandshakeTimeout = options.ElectionTimeoutMin,
            Exposure = options.Exposure,
            DiscoveryPeriod = hasPeerPort ? options.DiscoveryPeriod : TimeSpan.Zero,
            SupportsPeerTls = options.SupportsPeerTls,
            AdminTokenHash = AdminTokenSetting.GetHash(options.FirstAdminToken),
            MaxBudgetBytes = GetMemoryBudgetBytes(options, disk),
            MaxDiskBudgetBytes = GetDiskBudgetBytes(options, disk),
            ServerVersion = ProductVersion.InformationalVersion,
            DataDirectory = options.DataDirectory,
            SettingPrefix = options.SettingNamePrefixInMessages,
        };
    }

    public static MemberOptions ForMember(OrdoMemberOptions options, DirectoryIdentity identity, IDisk disk) =>
        new()
        {
            LogBackend = options.LogBackend.Factory,
            VolumeBytes = GetVolumeBytes(options, disk),
            SnapshotIntervalBytes = options.SnapshotIntervalBytes,
            MaxPendingCommands = options.MaxPendingRequests,
            MaxWaitingBytes = options.EffectiveMemoryBytes / 4,
            MaxDiskBudgetBytes = GetDiskBudgetBytes(options, disk),
            MaxBudgetBytes = GetMemoryBudgetBytes(options, disk),
            SupportsPeerTls = options.SupportsPeerTls,
            Exposure = options.Exposure,
            InitialConfiguration = identity.Configuration!,
            RaftOptions = new RaftOptions
            {
                Self = identity.MemberIdWithGeneration,
                Voters = identity.Configuration!.Voters,
                ElectionTimeoutMin = options.ElectionTimeoutMin,
                ElectionTimeoutMax = options.ElectionTimeoutMax,
                HeartbeatInterval = options.HeartbeatInterval,
            },
        };

    private static long GetVolumeBytes(OrdoMemberOptions options, IDisk disk) => options.VolumeBytes ?? disk.TotalBytes;

    private static long GetMemoryBudgetBytes(OrdoMemberOptions options, IDisk disk) =>
        Math.Min(
            MemoryBudget.FromHeapSize(options.EffectiveMemoryBytes),
            MemoryBudget.FromVolumeSize(GetVolumeBytes(options, disk))
        );

    private static long GetDiskBudgetBytes(OrdoMemberOptions options, IDisk disk) =>
        options.DiskBytes > 0 ? options.DiskBytes : DiskBudget.FromVolumeSize(GetVolumeBytes(options, disk));
}
