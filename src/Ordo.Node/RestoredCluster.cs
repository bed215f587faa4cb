using Ordo.Machine;
using Ordo.Node.Wire;
using Ordo.State;

namespace Ordo.Node;

/// <summary>Makes the state of one cluster the beginning of another.</summary>
public static class RestoredCluster
{
    /// <summary>Gives the new cluster's roster, in which all but the first member are awaited.</summary>
    /// <param name="state">That of the backup; it becomes what the new cluster begins with.</param>
    /// <param name="first">The member that begins.</param>
    /// <param name="others">The numbers of the others.</param>
    /// <param name="isSecure">Whether members speak TLS only: whoever greets in clear would get everything.</param>
    /// <param name="releases">From where on sequences go on.</param>
    /// <param name="carried">
    /// The name of a cluster for which something else orders than its members; null for others.
    /// </param>
    /// <exception cref="MemberInvariantException">A sequence cannot go on there.</exception>
    public static Roster Begin(
        OrdoState state,
        MemberId first,
        IEnumerable<int> others,
        bool isSecure,
        IReadOnlyList<ReleaseCommand> releases,
        DateTimeOffset now,
        string? carried = null
    )
    {
        var roster = carried is null
            ? Awaiting(first, others) with
            {
                IsSecure = isSecure,
            }
            : Formation
                .Under(
                    carried,
                    [first, .. others.Select(other => new MemberId(other)), Formation.Carrier],
                    new DirectoryIdentity(first, Guid.NewGuid(), Roster: null)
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
                throw new MemberInvariantException(
                    status is CommandStatus.NoNumber or CommandStatus.NoRegister
                        ? $"'{release.Name}' has no such number: one with a format wants the last number as it is printed, any other one its last id."
                        : $"{(release.Name.Length == 0 ? "Some sequence" : $"'{release.Name}'")} would be above {long.MaxValue} then, or there is no room for it."
                );
            }
        }

        return roster;
    }

    private static Roster Awaiting(MemberId first, IEnumerable<int> others) =>
        others.Aggregate(new Roster(Guid.NewGuid(), [new Seat(first, Guid.NewGuid())], Version: 1), (all, other) =>
            all.With(new Seat(new MemberId(other), Guid.Empty, Votes: false))
        );
}
