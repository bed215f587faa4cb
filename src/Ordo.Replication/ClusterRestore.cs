using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Makes the state of one cluster the beginning of another.</summary>
public static class ClusterRestore
{
    private const ulong ExternalBackendInitialTerm = 1 << 16; // At revision 1 of an etcd, before anything that is ordered there (docs/FORMATS.md).

    /// <summary>Gives the new cluster's roster, in which all but the first member are awaited.</summary>
    /// <param name="state">That of the backup; it becomes what the new cluster begins with.</param>
    /// <param name="firstMember">The member that begins.</param>
    /// <param name="otherMembers">The numbers of the others.</param>
    /// <param name="isSecure">Whether members speak TLS only: whoever greets in clear would get everything.</param>
    /// <param name="releases">From where on sequences go on.</param>
    /// <param name="externalClusterName">
    /// The name of a cluster for which something else orders than its members; null for others.
    /// </param>
    /// <param name="newGuid">Creates the IDs of the cluster and the directory. Null for random IDs.</param>
    /// <exception cref="MemberInvariantException">A sequence cannot go on there.</exception>
    public static ClusterConfiguration ResetStateAndCreateConfiguration(
        OrdoState state,
        MemberId firstMember,
        IEnumerable<int> otherMembers,
        bool isSecure,
        IReadOnlyList<ReleaseFenceCommand> releases,
        DateTimeOffset now,
        string? externalClusterName = null,
        Func<Guid>? newGuid = null
    )
    {
        newGuid ??= Guid.NewGuid;
        var configuration = externalClusterName is null
            ? CreateInitialConfiguration(firstMember, otherMembers, newGuid) with
            {
                RequiresPeerTls = isSecure,
            }
            : BootstrapMachine
                .CreateExternalBackendDirectoryIdentity(
                    externalClusterName,
                    [
                        firstMember,
                        .. otherMembers.Select(other => new MemberId(other)),
                        BootstrapMachine.ExternalBackendMemberId,
                    ],
                    new DirectoryIdentity(firstMember, newGuid(), Configuration: null)
                )
                .Configuration!;
        var members = new ByteWriter();
        if (externalClusterName is null)
        {
            ClusterConfigurationCodec.WriteLogEntry(members, configuration); // Otherwise it is the list that each of them has.
        }

        state.PrepareForRestoredCluster(members.WrittenSpan, now.ToUnixTimeMilliseconds());
        foreach (var release in releases)
        {
            var status = state.ReleaseRestoreFence(release);
            if (status != CommandStatus.Ok)
            {
                throw new MemberInvariantException(FormatFenceReleaseError(release, status));
            }
        }

        return configuration;
    }

    /// <summary>Adds, changes or removes users in the state of a backup. Call it before <see cref="ResetStateAndCreateConfiguration"/>.</summary>
    /// <param name="state">The state of the backup.</param>
    /// <param name="changes">The changes, which are applied in order and under the usual rules.</param>
    /// <param name="now">The time of the revocations. Certificates from before it stay invalid.</param>
    /// <exception cref="MemberInvariantException">A change was rejected.</exception>
    public static void ApplyUserChanges(OrdoState state, IEnumerable<SetAccessCommand> changes, DateTimeOffset now)
    {
        foreach (var change in changes)
        {
            if (state.ClusterFeatureLevel.Current < change.RequiredFeatureLevel)
            {
                ApplyCommand(state, new RaiseFeatureLevelCommand(change.RequiredFeatureLevel), now);
            }

            var error = ApplyCommand(state, change, now) switch
            {
                CommandStatus.Ok => null,
                CommandStatus.NotFound => $"The backup has no user '{change.UserName}'. Check the name.",
                CommandStatus.NoAdminRemaining =>
                    $"No admin would be left without the user '{change.UserName}'. Use --drop-all-users, which creates a new admin.",
                var status => $"The user '{change.UserName}' cannot be changed ({status}).",
            };
            if (error is not null)
            {
                throw new MemberInvariantException(error);
            }
        }
    }

    /// <summary>Writes the snapshot and the empty log of the first member to an empty directory.</summary>
    /// <param name="disk">The directory.</param>
    /// <param name="firstMember">The first member.</param>
    /// <param name="configuration">The result of <see cref="ResetStateAndCreateConfiguration"/>.</param>
    /// <param name="state">The state that was passed to <see cref="ResetStateAndCreateConfiguration"/>.</param>
    /// <param name="options">The options of the log.</param>
    /// <param name="random">Random bits for the member's first incarnation.</param>
    /// <param name="predecessorId">The ID of the cluster that the state comes from, or an empty ID.</param>
    /// <returns>The identity of the directory, which the caller must save.</returns>
    public static DirectoryIdentity WriteDataDirectory(
        IDisk disk,
        MemberId firstMember,
        ClusterConfiguration configuration,
        OrdoState state,
        WalOptions options,
        uint random,
        Guid predecessorId = default
    )
    {
        var entry = configuration.FindMember(firstMember)!;
        var identity = new StorageIdentity(configuration.ClusterId, entry.Id);
        SnapshotStore
            .Open(disk, identity)
            .Save(index: 1, term: configuration.HasExternalBackend ? ExternalBackendInitialTerm : 1, writer =>
                state.CreateSnapshot().VerifyAndWriteInChunks(writer.Write)
            );
        MemberStorage.Open(disk, identity, options, random).Dispose(); // Creates the log.
        return CreateDirectoryIdentity(firstMember, configuration, state, predecessorId);
    }

    /// <summary>Returns the identity that <see cref="WriteDataDirectory"/> returns for the same arguments.</summary>
    public static DirectoryIdentity CreateDirectoryIdentity(
        MemberId firstMember,
        ClusterConfiguration configuration,
        OrdoState state,
        Guid predecessorId
    )
    {
        var entry = configuration.FindMember(firstMember)!;
        return new DirectoryIdentity(entry.Id, entry.DirectoryId, configuration)
        {
            HasEverStarted = true,
            ClusterOrigin = new ClusterOrigin(state.ClusterTimeMs, WasCreatedByBootstrap: false, predecessorId),
        };
    }

    /// <summary>Applies a command outside any log. <see cref="ResetStateAndCreateConfiguration"/> later forgets the origin that it uses.</summary>
    private static CommandStatus ApplyCommand(OrdoState state, Command command, DateTimeOffset now)
    {
        var member = new MemberId(1);
        var origin = new Origin(member, state.GetLastAppliedCommandId(member).Incarnation + 1, CommandNumber: 1);
        var writer = new ByteWriter();
        CommandCodec.Encode(
            writer,
            origin,
            state.ClusterTimeMs,
            sessionRequestId: null,
            command,
            now.ToUnixTimeMilliseconds()
        );
        return state.Apply(writer.WrittenSpan).Result.Status;
    }

    private static string FormatFenceReleaseError(ReleaseFenceCommand release, CommandStatus status) =>
        status switch
        {
            CommandStatus.NotFound =>
                $"The backup has no sequence '{release.SequenceName}'. Restore without it, create it with the "
                    + "settings that it had, and then state its last number with 'ordo seq release'.",
            CommandStatus.FencedAfterRestore =>
                $"'{release.SequenceName}' was already fenced in the backup, so it may have issued numbers that the backup does not know. "
                    + $"State its last number with --above {release.SequenceName}=NUMBER, or use --never-used {release.SequenceName} if it never issued any.",
            CommandStatus.ConfigurationMismatch =>
                $"The backup shows that '{release.SequenceName}' has issued numbers. State the last one with --above {release.SequenceName}=NUMBER.",
            CommandStatus.RegisterNotFound =>
                $"'{release.SequenceName}' has no format in the backup. State its last ID instead.",
            CommandStatus.NumberNotFound =>
                $"A number does not match the format that '{release.SequenceName}' has in the backup. State the last number as it is printed. "
                    + "If the format changed after the backup, restore without this number, set the format again, and then run 'ordo seq release'.",
            CommandStatus.RegisterQuotaExceeded =>
                $"The register of '{release.SequenceName}' has no capacity for the missing numbers. Check the number. If it is correct, restore without it, archive the register, and then run 'ordo seq release'.",
            CommandStatus.SequenceQuotaExceeded =>
                $"There is no capacity for the sequence '{release.SequenceName}'. Restore without it, and remove another sequence first.",
            _ =>
                $"{(release.SequenceName.Length == 0 ? "A sequence" : $"'{release.SequenceName}'")} would exceed {long.MaxValue}. Use a smaller number.",
        };

    private static ClusterConfiguration CreateInitialConfiguration(
        MemberId firstMember,
        IEnumerable<int> otherMembers,
        Func<Guid> newGuid
    ) =>
        otherMembers.Aggregate(
            new ClusterConfiguration(newGuid(), [new MemberEntry(firstMember, newGuid())], Version: 1),
            (configuration, other) =>
                configuration.WithMember(new MemberEntry(new MemberId(other), Guid.Empty, IsVoter: false))
        );
}
