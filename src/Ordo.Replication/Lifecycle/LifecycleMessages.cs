using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Explains the state of a data directory to operators and clients.</summary>
internal sealed class LifecycleMessages(LifecycleOptions options, MemberEntry self)
{
    private const string RejoinAdvice =
        "This member waits until the other members form a quorum and let it rejoin. If they cannot, keep all data "
        + "directories, and run 'ordo cluster recover' on the most up-to-date intact one.";

    private string Directory => options.DataDirectory;

    private string JoinAdvice =>
        $"To join an existing cluster, run 'ordo cluster replace {self.Id}', or 'ordo cluster add' for a new member.";

    public string DescribeContact(Guid clusterId) =>
        $"Member {self.Id} has been in contact with the existing cluster {clusterId}, and a new cluster would repeat "
        + $"its numbers. {JoinAdvice}";

    public string DescribeLogInUse(Guid clusterId) =>
        $"The key prefix in {options.LogBackend.Name} holds cluster {clusterId}, which the data directory of member "
        + $"{self.Id} does not belong to. {JoinAdvice} A new cluster needs an unused prefix "
        + $"({options.LogBackend.Name}:prefix).";

    /// <summary>Describes the settings that all members of a new cluster share. Members compare this text.</summary>
    public string DescribeSharedSettings(ExternalLogState? externalLog)
    {
        var members = JoinMachine.FormatMemberIds(options.Members.Select(member => member.Id));
        var location = externalLog is ExternalLogState.Empty log ? $" ({log.Location})" : "";
        var tls = options.SupportsPeerTls ? "on" : "off";
        return $"the member list [{members}], the backend {options.LogBackend.Name}{location} and peer TLS {tls}";
    }

    /// <summary>Explains to a client why the member accepts no requests. Shutdown has a separate message.</summary>
    public string DescribeRejection(JoinMachine machine, string? corruption, ExternalLogState? externalLog) =>
        machine.State switch
        {
            DirectoryState.Joined => "This member is starting. Retry after a moment.",
            DirectoryState.Uninitialized when externalLog is ExternalLogState.Occupied log => log.Reason,
            DirectoryState.Uninitialized when externalLog is ExternalLogState.Unavailable log => log.Reason,
            DirectoryState.Uninitialized when machine.Identity.DiscoveredClusterId != Guid.Empty =>
                $"This member does not belong to cluster {machine.Identity.DiscoveredClusterId} yet. If it has run "
                    + "before, check the path of its data directory. "
                    + $"To add it, run {ShellCommand.Mention($"ordo cluster add {self.PeerAddress}")}.",
            DirectoryState.Uninitialized when externalLog is ExternalLogState.InUse log => DescribeLogInUse(
                log.ClusterId
            ),

            // The message mentions 'ordo cluster init' last on purpose. If the cluster has existed before and only its
            // volume is missing, a new cluster would issue the same numbers again.
            DirectoryState.Uninitialized =>
                $"This member is not initialized, because its data directory ({options.SettingPrefix}data) "
                    + "holds no cluster. If it has run before, check the path and its volume before you replace "
                    + "it or restore a backup. Only if this cluster has never existed, run 'ordo cluster init'.",
            DirectoryState.DataLost => "The data directory of this member is empty, but the member joined cluster "
                + $"{machine.Identity.DiscoveredClusterId} with a different directory, so the member "
                + "does not vote. Put its original directory back and restart. If that directory is lost, run "
                + $"'ordo cluster replace {self.Id}'.",
            DirectoryState.RolledBack =>
                "The data directory of this member is an older copy that lacks acknowledged entries, so the member "
                    + "does not vote. Put its newest directory back and restart. If that directory is lost, run "
                    + $"'ordo cluster replace {self.Id}'.",
            DirectoryState.Corrupt or DirectoryState.Replaced => $"{corruption} {RejoinAdvice}".TrimStart(),
            DirectoryState.Removed =>
                "This member was removed from the cluster, or another server replaced it. To let this member join "
                    + "again, start it with an empty directory.",
            _ => throw new MemberInvariantException($"Unknown directory state {machine.State}."),
        };

    /// <summary>Returns the notification for the current state, or null if the state needs no attention.</summary>
    /// <remarks>
    /// The log message is the text that clients get in a rejection, preceded by the path of the data directory. Clients
    /// do not see that path.
    /// </remarks>
    public LifecycleEffect.Notify? DescribeState(JoinMachine machine)
    {
        var stateEvent = machine.State switch
        {
            DirectoryState.Uninitialized => LifecycleEvent.Uninitialized,
            DirectoryState.DataLost => LifecycleEvent.DataLost,
            DirectoryState.RolledBack => LifecycleEvent.RolledBack,
            DirectoryState.Removed => LifecycleEvent.Removed,
            _ => LifecycleEvent.None,
        };
        return stateEvent == LifecycleEvent.None
            ? null
            : new(stateEvent, $"{Directory}: {DescribeRejection(machine, corruption: null, externalLog: null)}");
    }

    /// <summary>Reports that a new data directory has become part of a cluster.</summary>
    public LifecycleEffect.Notify DescribeJoin(DirectoryIdentity identity) =>
        identity.AcceptedProposal is { } proposal
            ? new(
                LifecycleEvent.ClusterCreated,
                $"Initialized the new cluster {proposal.ClusterId} in {Directory}. Every sequence starts from its "
                    + "first number."
            )
            : new(
                LifecycleEvent.Joined,
                $"Member {self.Id} has joined cluster {identity.Configuration!.ClusterId} and is catching up."
            );

    public LifecycleEffect.Notify DescribeCorruption(string corruption) =>
        new(LifecycleEvent.Corrupt, $"{Directory}: {corruption} The directory has not been changed. {RejoinAdvice}");

    public LifecycleEffect.Notify DescribeDiscardedRecord(LogEndItem end) =>
        new(
            LifecycleEvent.RecordDiscarded,
            $"Discarded the invalid last log record {end.NextRecordNumber} at offset {end.Offset} of '{end.FileName}' "
                + $"in {Directory}. "
                + (
                    end.IsRecordCorrupt
                        ? "An interrupted write cannot explain the damage, so check the disk."
                        : "This is normal after a crash or a power loss. Otherwise, check the disk."
                )
        );

    public LifecycleEffect.Notify DescribeQuarantine(string folder) =>
        new(
            LifecycleEvent.Quarantined,
            $"The cluster continues without the data in {Directory}. The files were moved to the "
                + $"subdirectory {folder}. Keep them until the cluster is healthy. The member rejoins with an "
                + "empty directory."
        );

    public LifecycleEffect.Notify DescribeReload() =>
        new(
            LifecycleEvent.Reloading,
            $"{Directory}: The snapshot and the log are readable and intact. The member reloads its state from them."
        );

    public LifecycleEffect.Notify DescribeFailedReload(string corruption) =>
        new(
            LifecycleEvent.Reloading,
            $"{Directory}: The reload has failed. {corruption} The member tries again shortly. If the damage is "
                + "permanent, restart the member."
        );

    public string DescribeBackendMismatch(string createdWith) =>
        $"{Directory} was created with the log backend '{createdWith}'. "
        + $"Start the member with {options.SettingPrefix}backend {createdWith}, or use an empty directory.";
}
