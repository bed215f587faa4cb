using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>The place of one member in a cluster.</summary>
/// <param name="Mark">
/// That of its directory; <see cref="Guid.Empty"/> while a new directory is awaited in the place of a lost one.
/// </param>
/// <param name="Votes">Whether its vote counts.</param>
/// <param name="IsToVote">Whether it is to have a vote, and so gets one as soon as it has caught up.</param>
/// <param name="Peers">
/// Where the other members reach it, as <c>host:port</c>; empty: where the configuration says.
/// </param>
/// <param name="Api">Where clients reach it, in the same way.</param>
public sealed record Seat(
    MemberId Id,
    Guid Mark,
    bool Votes = true,
    bool IsToVote = true,
    string Peers = "",
    string Api = ""
)
{
    public bool IsAwaited => Mark == Guid.Empty;
}

/// <summary>Who belongs to a formed cluster: its id, and a seat for each member, by number.</summary>
/// <param name="IsSecure">Whether members speak TLS to each other, and nothing else.</param>
/// <param name="Version">Counts the changes since it was formed; the newest roster is right.</param>
public sealed record Roster(Guid Cluster, IReadOnlyList<Seat> Seats, long Version = 0, bool IsSecure = false)
{
    internal const int NameBased = 8; // The version of such an id (RFC 9562, §5.8).

    /// <summary>Whether a name stands for the cluster, so that members may come which nobody has seen before.</summary>
    public bool IsNamed => Cluster.Version == NameBased;

    /// <summary>Who takes part in ordering.</summary>
    public Membership Membership =>
        new(
            Seats.Where(seat => seat.Votes).Select(seat => seat.Id),
            Seats.Where(seat => !seat.Votes && !seat.IsAwaited).Select(seat => seat.Id)
        );

    /// <summary>Whether something else orders than the members.</summary>
    public bool IsCarried => Membership.Voters is [var only] && only == Formation.Carrier;

    /// <summary>The seat with a number; null when there is none.</summary>
    public Seat? this[int number] => Seats.FirstOrDefault(seat => seat.Id.Value == number);

    /// <summary>The seat of the member whose directory has a mark; null when it has none.</summary>
    public Seat? Of(Guid mark) => Seats.FirstOrDefault(seat => seat.Mark == mark);

    /// <summary>The seat of a member; null when it has none any more.</summary>
    public Seat? Of(MemberId member) => Seats.FirstOrDefault(seat => seat.Id == member);

    /// <summary>A cluster as it was formed.</summary>
    public static Roster Formed(Guid cluster, IReadOnlyDictionary<MemberId, Guid> marks, int? voters = null) =>
        new(
            cluster,
            [
                .. marks
                    .OrderBy(mark => mark.Key.Value)
                    .Select(
                        (mark, place) =>
                            new Seat(
                                mark.Key,
                                mark.Value,
                                place < (voters ?? marks.Count),
                                place < (voters ?? marks.Count)
                            )
                    ),
            ]
        );

    /// <summary>The next roster, with a seat put in the place of the one with its number, or added.</summary>
    public Roster With(Seat seat) =>
        this with
        {
            Seats =
            [
                .. Seats.Where(other => other.Id.Value != seat.Id.Value).Append(seat).OrderBy(other => other.Id.Value),
            ],
            Version = Version + 1,
        };

    /// <summary>The next roster, without a seat.</summary>
    public Roster Without(int number) =>
        this with
        {
            Seats = [.. Seats.Where(seat => seat.Id.Value != number)],
            Version = Version + 1,
        };

    // Lists compare by reference, and a roster is a value.
    public bool Equals(Roster? other) =>
        other is not null
        && Cluster == other.Cluster
        && Version == other.Version
        && IsSecure == other.IsSecure
        && Seats.SequenceEqual(other.Seats);

    public override int GetHashCode() => HashCode.Combine(Cluster, Version);
}
