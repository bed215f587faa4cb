using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Makes the state of one cluster the beginning of another.</summary>
public static class RestoredCluster
{
    private const ulong BeforeCarrier = 1 << 16; // At revision 1 of an etcd, before anything that is ordered there (docs/FORMATS.md).

    /// <summary>Gives the new cluster's roster, in which all but the first member are awaited.</summary>
    /// <param name="state">That of the backup; it becomes what the new cluster begins with.</param>
    /// <param name="first">The member that begins.</param>
    /// <param name="others">The numbers of the others.</param>
    /// <param name="isSecure">Whether members speak TLS only: whoever greets in clear would get everything.</param>
    /// <param name="releases">From where on sequences go on.</param>
    /// <param name="carried">
    /// The name of a cluster for which something else orders than its members; null for others.
    /// </param>
    /// <param name="newGuid">Creates the IDs of the cluster and the directory. Null for random IDs.</param>
    /// <exception cref="MemberInvariantException">A sequence cannot go on there.</exception>
    public static Roster Begin(
        OrdoState state,
        MemberId first,
        IEnumerable<int> others,
        bool isSecure,
        IReadOnlyList<ReleaseCommand> releases,
        DateTimeOffset now,
        string? carried = null,
        Func<Guid>? newGuid = null
    )
    {
        newGuid ??= Guid.NewGuid;
        var roster = carried is null
            ? Awaiting(first, others, newGuid) with
            {
                IsSecure = isSecure,
            }
            : Formation
                .Under(
                    carried,
                    [first, .. others.Select(other => new MemberId(other)), Formation.Carrier],
                    new DirectoryIdentity(first, newGuid(), Roster: null)
                )
                .Roster!;
        var members = new ByteWriter();
        if (carried is null)
        {
            RosterCodec.WriteEntry(members, roster); // Otherwise it is the list that each of them has.
        }

        state.BeginAnew(members.Written, now.ToUnixTimeMilliseconds());
        foreach (var release in releases)
        {
            var status = state.Release(release);
            if (status != CommandStatus.Ok)
            {
                throw new MemberInvariantException(DescribeRejection(release, status));
            }
        }

        return roster;
    }

    /// <summary>Adds, changes or removes users in the state of a backup. Call it before <see cref="Begin"/>.</summary>
    /// <param name="state">The state of the backup.</param>
    /// <param name="changes">The changes, which are applied in order and under the usual rules.</param>
    /// <param name="now">The time of the revocations. Certificates from before it stay invalid.</param>
    /// <exception cref="MemberInvariantException">A change was rejected.</exception>
    public static void ChangeUsers(OrdoState state, IEnumerable<SetAccessCommand> changes, DateTimeOffset now)
    {
        foreach (var change in changes)
        {
            if (state.Level.Now < change.Level)
            {
                Apply(state, new RaiseLevelCommand(change.Level), now);
            }

            var error = Apply(state, change, now) switch
            {
                CommandStatus.Ok => null,
                CommandStatus.NotFound => $"The backup has no user '{change.Name}'. Check the name.",
                CommandStatus.NoAdmin =>
                    $"No admin would be left without the user '{change.Name}'. Use --drop-all-users, which creates a new admin.",
                var status => $"The user '{change.Name}' cannot be changed ({status}).",
            };
            if (error is not null)
            {
                throw new MemberInvariantException(error);
            }
        }
    }

    /// <summary>Writes the snapshot and the empty log of the first member to an empty directory.</summary>
    /// <param name="disk">The directory.</param>
    /// <param name="first">The first member.</param>
    /// <param name="roster">The result of <see cref="Begin"/>.</param>
    /// <param name="state">The state that was passed to <see cref="Begin"/>.</param>
    /// <param name="options">The options of the log.</param>
    /// <param name="random">Random bits for the member's first incarnation.</param>
    /// <param name="predecessor">The ID of the cluster that the state comes from, or an empty ID.</param>
    /// <returns>The identity of the directory, which the caller must save.</returns>
    public static DirectoryIdentity WriteStorage(
        IDisk disk,
        MemberId first,
        Roster roster,
        OrdoState state,
        WalOptions options,
        uint random,
        Guid predecessor = default
    )
    {
        var own = roster.Of(first)!;
        var identity = new LogIdentity(roster.Cluster, own.Id);
        SnapshotStore
            .Open(disk, identity)
            .Save(index: 1, term: roster.IsCarried ? BeforeCarrier : 1, writer => state.Capture().Write(writer.Write));
        MemberStorage.Open(disk, identity, options, random).Dispose(); // Creates the log.
        return IdentityOf(first, roster, state, predecessor);
    }

    /// <summary>Returns the identity that <see cref="WriteStorage"/> returns for the same arguments.</summary>
    public static DirectoryIdentity IdentityOf(MemberId first, Roster roster, OrdoState state, Guid predecessor)
    {
        var own = roster.Of(first)!;
        return new DirectoryIdentity(own.Id, own.Mark, roster)
        {
            Started = true,
            Origin = new ClusterOrigin(state.TimeMs, IsBootstrapped: false, predecessor),
        };
    }

    /// <summary>Applies a command outside any log. <see cref="Begin"/> later forgets the origin that it uses.</summary>
    private static CommandStatus Apply(OrdoState state, Command command, DateTimeOffset now)
    {
        var member = new MemberId(1);
        var origin = new Origin(member, state.LastApplied(member).Boot + 1, Number: 1);
        var writer = new ByteWriter();
        CommandCodec.Encode(writer, origin, state.TimeMs, session: null, command, now.ToUnixTimeMilliseconds());
        return state.Apply(writer.Written).Result.Status;
    }

    private static string DescribeRejection(ReleaseCommand release, CommandStatus status) =>
        status switch
        {
            CommandStatus.NotFound =>
                $"The backup has no sequence '{release.Name}'. Restore without it, create it with the "
                    + "settings that it had, and then state its last number with 'ordo seq release'.",
            CommandStatus.Restored =>
                $"'{release.Name}' was already fenced in the backup, so it may have issued numbers that the backup does not know. "
                    + $"State its last number with --above {release.Name}=NUMBER, or use --never-used {release.Name} if it never issued any.",
            CommandStatus.Differs =>
                $"The backup shows that '{release.Name}' has issued numbers. State the last one with --above {release.Name}=NUMBER.",
            CommandStatus.NoRegister => $"'{release.Name}' has no format in the backup. State its last ID instead.",
            CommandStatus.NoNumber =>
                $"A number does not match the format that '{release.Name}' has in the backup. State the last number as it is printed. "
                    + "If the format changed after the backup, restore without this number, set the format again, and then run 'ordo seq release'.",
            CommandStatus.RegistersFull =>
                $"The register of '{release.Name}' has no capacity for the missing numbers. Check the number. If it is correct, restore without it, archive the register, and then run 'ordo seq release'.",
            CommandStatus.SequencesFull =>
                $"There is no capacity for the sequence '{release.Name}'. Restore without it, and remove another sequence first.",
            _ =>
                $"{(release.Name.Length == 0 ? "A sequence" : $"'{release.Name}'")} would exceed {long.MaxValue}. Use a smaller number.",
        };

    private static Roster Awaiting(MemberId first, IEnumerable<int> others, Func<Guid> newGuid) =>
        others.Aggregate(new Roster(newGuid(), [new Seat(first, newGuid())], Version: 1), (all, other) =>
            all.With(new Seat(new MemberId(other), Guid.Empty, Votes: false))
        );
}
