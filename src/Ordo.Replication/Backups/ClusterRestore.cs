using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Creates a new cluster from the state of another one.</summary>
public static class ClusterRestore
{
    /// <summary>The term of the snapshot with which a restored cluster starts.</summary>
    public const long SnapshotTerm = 1;

    /// <summary>
    /// Prepares the state for a new cluster, and returns that cluster's configuration. All members except the first
    /// are waiting to join.
    /// </summary>
    /// <param name="state">The state of the backup. This method modifies it in place.</param>
    /// <param name="firstMember">The member that starts with the restored data.</param>
    /// <param name="otherMembers">The member numbers of the other members, such as 2 and 3.</param>
    /// <param name="isSecure">
    /// Whether peer connections must use TLS. Without TLS, anyone could pose as a member that has yet to join, and
    /// receive all data.
    /// </param>
    /// <param name="logBackend">The log backend of the new cluster, or null for the default.</param>
    /// <param name="newGuid">Creates the IDs of the cluster and the directory. Null for random IDs.</param>
    /// <param name="backupTime">When the backup was taken, or null if the state is not from a backup.</param>
    public static ClusterConfiguration PrepareNewCluster(
        OrdoState state,
        MemberId firstMember,
        IEnumerable<int> otherMembers,
        bool isSecure,
        DateTimeOffset now,
        ILogBackendFactory? logBackend = null,
        Func<Guid>? newGuid = null,
        DateTimeOffset? backupTime = null
    )
    {
        newGuid ??= Guid.NewGuid;
        List<MemberId> others = [.. otherMembers.Select(number => new MemberId(number))];
        var configuration = CreateInitialConfiguration(firstMember, others, newGuid) with
        {
            RequiresPeerTls = isSecure,
            LogBackendName = logBackend?.Name ?? ClusterConfiguration.DefaultLogBackendName,
        };
        if (state.ClusterFeatureLevel < configuration.InitialFeatureLevel)
        {
            var raise = new RaiseFeatureLevelCommand(configuration.InitialFeatureLevel);
            state.ApplyDuringRestore(raise, now.ToUnixTimeMilliseconds());
        }

        var members = new ByteWriter();
        ClusterConfigurationCodec.WriteLogEntry(members, configuration);
        state.PrepareForRestoredCluster(
            members.WrittenSpan,
            now.ToUnixTimeMilliseconds(),
            backupTime?.ToUnixTimeMilliseconds()
        );
        return configuration;
    }

    /// <summary>
    /// Adds, changes or removes users in the state of a backup. Call it before
    /// <see cref="PrepareNewCluster"/>.
    /// </summary>
    /// <param name="state">The state of the backup.</param>
    /// <param name="changes">
    /// The changes. This method applies them in order, with the same checks as a running cluster.
    /// </param>
    /// <param name="now">
    /// The time to record for revocations. A revoked user's earlier certificates stay invalid.
    /// </param>
    /// <exception cref="MemberInvariantException">A change was rejected.</exception>
    public static void ApplyUserChanges(OrdoState state, IEnumerable<UserCommand> changes, DateTimeOffset now)
    {
        foreach (var change in changes)
        {
            var error = state.ApplyDuringRestore(change, now.ToUnixTimeMilliseconds()).Status switch
            {
                CommandStatus.Ok => null,
                CommandStatus.UserNotFound => $"The backup has no user '{change.UserName}'. Check the name.",
                CommandStatus.NoAdminRemaining => "No admin would be left after dropping the user "
                    + $"'{change.UserName}'. Run the restore again without --drop-user for that user, or with "
                    + "--drop-all-users, which removes every user and creates a new admin.",
                var status => $"The restore cannot change the user '{change.UserName}'. The state machine rejected "
                    + $"the change with status {status}.",
            };
            if (error is not null)
            {
                throw new MemberInvariantException(error);
            }
        }
    }

    private static ClusterConfiguration CreateInitialConfiguration(
        MemberId firstMember,
        IEnumerable<MemberId> otherMembers,
        Func<Guid> newGuid
    ) =>
        otherMembers.Aggregate(
            new ClusterConfiguration(newGuid(), [new MemberEntry(firstMember, newGuid())], Version: 1),
            (configuration, other) => configuration.WithMember(new MemberEntry(other, Guid.Empty, IsVoter: false))
        );
}
