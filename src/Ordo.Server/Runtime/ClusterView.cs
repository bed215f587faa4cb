using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>A cluster as one of its members sees it (<c>GET /v1/cluster</c>).</summary>
/// <param name="Id">The id the cluster got when it was formed; null before.</param>
internal sealed record ClusterView(int? Leader, long Term, IReadOnlyList<MemberRow> Members, Guid? Id = null)
{
    /// <summary>Who was silent since <paramref name="silent"/> counts as unreachable.</summary>
    /// <param name="known">The newest roster; null before the cluster is formed.</param>
    /// <param name="told">How a member greeted last; null when it did not.</param>
    internal static ClusterView Of(
        Roster? known,
        IReadOnlyList<ConfiguredMember> configured,
        Func<int, Hello?> told,
        MemberView? view,
        Instant silent
    )
    {
        var seats = (view?.Roster ?? known)?.Seats
            ??
            [
                .. configured.OrderBy(member => member.Id).Select(member => new Seat(new MemberId(member.Id), default)),
            ];
        return new(
            view is { Leader.IsNone: false } ? view.Leader.Value : null,
            view?.Term.Value ?? 0,
            [
                .. seats
                    .Where(seat => seat.Id != Formation.Carrier || seats.Count(other => other.Votes) > 1)
                    .Select(seat =>
                        RowOf(seat, AddressOf(seat), view, silent) with
                        {
                            Version = seat.Id == view?.Self ? ProductVersion.Text : told(seat.Id.Value)?.Program ?? "",
                        }
                    ),
            ],
            known?.Cluster
        );

        string AddressOf(Seat seat) =>
            new[] { told(seat.Id.Value)?.Api, seat.Api }.FirstOrDefault(address => !string.IsNullOrEmpty(address))
            ?? configured.FirstOrDefault(member => member.Id == seat.Id.Value)?.ApiAddress
            ?? "";
    }

    private static MemberRow RowOf(Seat seat, string address, MemberView? view, Instant silent)
    {
        var id = seat.Id;
        var (role, applied) = view switch
        {
            null => ("joining", default),
            _ when seat.IsAwaited => ("awaited", default),
            _ when id == view.Self => (NameOf(view.Role), view.AppliedIndex),
            _ when id == view.Leader => (
                NameOf(OrderRole.Leader),
                view.Others.GetValueOrDefault(id).Status?.Applied ?? default
            ), // Whom it follows, it hears.
            _ when !seat.IsToVote && !view.Roster.IsCarried && view.Roster.Of(view.Self) is { IsToVote: false } => (
                "learner",
                default
            ), // Learners do not hear each other.
            _ when !view.Others.ContainsKey(id) => ("unreachable", default),
            _ when view.Others[id].At < silent => ("unreachable", view.Others[id].Status.Applied),
            _ => (NameOf(RoleNow(view.Others[id].Status.Role)), view.Others[id].Status.Applied),
        };
        role =
            seat.Votes || role is not ("follower" or "candidate") ? role
            : seat.IsToVote ? "joining"
            : "learner";
        return new MemberRow(id.Value, role, seat.Votes, applied.Value, address);
    }

    internal static string NameOf(OrderRole role) =>
        role switch
        {
            OrderRole.Leader => "leader",
            OrderRole.Follower => "follower",
            _ => "candidate",
        };

    /// <summary>
    /// What another member last told may be older than what is known of the leader: it does not lead any more.
    /// </summary>
    private static OrderRole RoleNow(OrderRole told) => told == OrderRole.Leader ? OrderRole.Follower : told;
}

/// <summary>One member of the cluster.</summary>
/// <param name="Role">leader, follower, candidate or learner; joining until it votes; awaited while its directory is
/// lost; unreachable when silent lately.</param>
/// <param name="Version">Of its program, as it greeted last; empty when that is not known.</param>
internal sealed record MemberRow(int Id, string Role, bool Voter, long Applied, string Address, string Version = "");
