namespace Ordo.Replication;

/// <summary>Explains the state of a data directory to operators and clients.</summary>
internal sealed class LifecycleMessages(LifecycleOptions options, MemberEntry self)
{
    private string Directory => options.DataDirectory;

    private string BootstrapSetting => $"{options.SettingPrefix}bootstrap";

    /// <summary>Explains to a client why the member accepts no requests. Shutdown has a separate message.</summary>
    public string DescribeRejection(BootstrapMachine bootstrap, string? corruption) =>
        bootstrap.State switch
        {
            BootstrapState.Bootstrapped => "This member is starting. Retry after a moment.",
            BootstrapState.Bootstrapping => DescribeBootstrapProgress(bootstrap),
            BootstrapState.NotBootstrapped when bootstrap.DiscoveredClusterId != Guid.Empty =>
                $"This member does not belong to cluster {bootstrap.DiscoveredClusterId} yet. "
                    + $"To add it, run: ordo cluster add {self.PeerAddress}",
            BootstrapState.NotBootstrapped => "No cluster has been bootstrapped in this data directory. "
                + $"Start every member once with {BootstrapSetting}.",
            BootstrapState.DataLost => "The data directory of this member is empty, but the member joined cluster "
                + $"{bootstrap.DiscoveredClusterId} with a different directory. Without that data, the member "
                + "does not vote. Put its original directory back. If that directory is lost, run: ordo "
                + $"cluster replace {self.Id}",
            BootstrapState.RolledBack =>
                "The data directory of this member is an older copy that lacks acknowledged entries, so the member "
                    + "does not vote. Put its newest directory back.",
            BootstrapState.Corrupt or BootstrapState.Replaced => (
                $"{corruption} This member waits until the other members form a quorum and let it rejoin with an "
                + "empty directory."
            ).TrimStart(),
            BootstrapState.Removed =>
                "This member was removed from the cluster, or another server replaced it. To let this member join "
                    + $"again, turn {BootstrapSetting} off and start the member with an empty directory.",
            BootstrapState.DuplicateCluster => DescribeDuplicateCluster(bootstrap),
            _ => throw new MemberInvariantException($"Unknown bootstrap state {bootstrap.State}."),
        };

    /// <summary>Returns the notification for the current state, or null if the state needs no attention.</summary>
    public LifecycleEffect.Notify? DescribeState(BootstrapMachine bootstrap) =>
        bootstrap.State switch
        {
            BootstrapState.NotBootstrapped
                when bootstrap.DiscoveredClusterId != Guid.Empty && options.AllowsBootstrap => new(
                LifecycleEvent.BootstrapSkipped,
                $"Found the existing cluster {bootstrap.DiscoveredClusterId}, so this member does not bootstrap "
                    + $"a new one. Turn {BootstrapSetting} off. The member waits to be admitted with 'ordo cluster "
                    + "add' or 'ordo cluster replace'. See docs/guides/operations.md."
            ),
            BootstrapState.NotBootstrapped => new(
                LifecycleEvent.NotBootstrapped,
                $"{Directory} is new, so this member waits until its cluster admits it (run 'ordo cluster add' or "
                    + "'ordo cluster replace'). To create a new cluster instead, start every member once with "
                    + $"{BootstrapSetting}. If this member had a data directory before, use that one."
            ),
            BootstrapState.DataLost => new(
                LifecycleEvent.DataLost,
                $"{Directory} is empty, but this member joined cluster {bootstrap.DiscoveredClusterId} with a "
                    + "different data directory. Without that data, the member neither votes nor acknowledges log "
                    + "entries. Put the original directory back and restart. If it is lost, run 'ordo cluster "
                    + $"replace {self.Id}'."
            ),
            BootstrapState.RolledBack => new(
                LifecycleEvent.RolledBack,
                $"{Directory} is an older copy of this member's directory. The copy lacks data that this member has "
                    + "already acknowledged to other members, so this member neither votes nor acknowledges log "
                    + "entries. Put the newest directory back and restart. See docs/guides/troubleshooting.md."
            ),
            BootstrapState.Removed => new(
                LifecycleEvent.Removed,
                "This member was removed from its cluster, or another server replaced it. The cluster no longer "
                    + $"accepts the data in {Directory}. To let this member join again, start it with an empty "
                    + "directory."
            ),
            BootstrapState.DuplicateCluster => new(
                LifecycleEvent.DuplicateCluster,
                DescribeDuplicateCluster(bootstrap)
            ),
            _ => null,
        };

    /// <summary>Reports that a new data directory has become part of a cluster.</summary>
    public LifecycleEffect.Notify DescribeAdmission(ClusterConfiguration configuration) =>
        configuration.Version > 0
            ? new(
                LifecycleEvent.Joined,
                $"Member {self.Id} has joined cluster {configuration.ClusterId} and is catching up."
            )
            : new(
                LifecycleEvent.ClusterCreated,
                $"{Directory} was empty, so a new cluster begins and every sequence starts from its first number. If "
                    + $"that is not intended, stop the member and set {options.SettingPrefix}data to the previous "
                    + "directory."
            );

    public LifecycleEffect.Notify DescribeCorruption(string corruption) =>
        new(
            LifecycleEvent.Corrupt,
            $"{Directory}: {corruption} This member waits until the other members form a quorum and let it rejoin "
                + "with an empty directory. The corrupt directory has not been changed. If the other members "
                + "cannot form a quorum, see docs/guides/troubleshooting.md."
        );

    public LifecycleEffect.Notify DescribeQuarantine(string folder) =>
        new(
            LifecycleEvent.Quarantined,
            $"The cluster continues without the data in {Directory}, which was corrupt. The files were moved to the "
                + $"subdirectory {folder}, which can be deleted. The member rejoins with an empty directory."
        );

    public string DescribeBackendMismatch(string createdWith) =>
        $"{Directory} was created with the log backend '{createdWith}'. "
        + $"Start the member with {options.SettingPrefix}backend {createdWith}, or use an empty directory.";

    private static string DescribeBootstrapProgress(BootstrapMachine bootstrap)
    {
        if (bootstrap.IsWaitingForLeader)
        {
            return "The cluster has already been bootstrapped, and this member can join only while the cluster has "
                + "a leader. Start the cluster's existing members. They can elect a leader once a quorum is "
                + "running.";
        }

        var reason = bootstrap.IsDiscoveringCluster
            ? "this member is still checking for an existing cluster. Retry after a moment."
            : "this member is waiting for its peers. Each peer must run with an empty data directory and the same "
                + "TLS settings. A peer that has found an existing cluster does not help bootstrap a new one.";
        var notReady = string.Join(", ", bootstrap.UnreadyMembers);
        var waitingFor = notReady.Length > 0 ? $" Members that are not ready: {notReady}." : "";
        return $"The cluster is being bootstrapped: {reason}{waitingFor}";
    }

    private string DescribeDuplicateCluster(BootstrapMachine bootstrap) =>
        $"Cluster {bootstrap.Identity.Configuration?.ClusterId} has stopped, because it was bootstrapped although "
        + $"cluster {bootstrap.DiscoveredClusterId} already existed. Numbers that the stopped cluster issued may be "
        + $"duplicates. Move this member's data directory away, and start the member with {BootstrapSetting} off so "
        + "that it can join the existing cluster. See 'A second cluster was bootstrapped' in "
        + "docs/guides/troubleshooting.md.";
}
