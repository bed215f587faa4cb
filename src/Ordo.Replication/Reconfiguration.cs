using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>What somebody wants changed about who takes part.</summary>
/// <param name="Member">The number of the member that is meant.</param>
public abstract record MemberChange(int Member)
{
    /// <summary>
    /// A member that has just been started joins, with a vote once it has caught up, or as a learner for good.
    /// </summary>
    public sealed record Add(Hello Newcomer, bool IsLearner) : MemberChange(Newcomer.From.Value);

    /// <summary>A learner gets a vote.</summary>
    public sealed record Promote(int Member) : MemberChange(Member);

    /// <summary>The cluster goes on without a member.</summary>
    public sealed record Remove(int Member) : MemberChange(Member);

    /// <summary>The directory of a member is lost: it is awaited with a new one.</summary>
    public sealed record Replace(int Member) : MemberChange(Member);
}

/// <summary>
/// The roster in force, and what a leader does about it: one step at a time, each a roster that is ordered (thesis §4).
/// </summary>
/// <remarks>A member that is to vote comes by steps: awaited, learner, voter. Each stands in the roster, so that
/// whoever leads then goes on with the next. The vote of a lost directory is gone for good before the new one takes
/// part: no two with one number count.</remarks>
/// <param name="isSecure">Whether this member speaks TLS to others.</param>
internal sealed class Reconfiguration(MemberId self, Roster roster, bool isSecure)
{
    /// <summary>
    /// How long a word of somebody says that it is there: members tell how they stand twice a second.
    /// </summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    private const string Busy =
        "Another change of the members is under way. See 'ordo cluster status', and ask again when it is done.";
    private const string NotSeen =
        "Another member leads now, and may or may not have made the change. See 'ordo cluster status'.";

    private readonly Dictionary<int, (Hello Hello, Instant At)> _greetings = [];
    private readonly Dictionary<MemberId, Instant> _heard = [];
    private readonly Dictionary<MemberId, int> _levels = [];
    private ICommandCaller? _caller;
    private long _offered; // The version of the last roster that this leader put into the log.

    /// <summary>The newest one that is ordered and applied here.</summary>
    public Roster Roster { get; private set; } = roster;

    private bool IsUnderWay => _offered > Roster.Version;

    public void Greeted(Hello hello, Instant now)
    {
        _greetings[hello.From.Value] = (hello, now);
        if (hello.Roster is not null)
        {
            _levels[hello.From] = hello.Level;
        }
    }

    public void Heard(MemberId member, Instant now) => _heard[member] = now;

    /// <summary>A member's connection is closed: most likely its process has ended.</summary>
    public void Lost(MemberId member) => _heard.Remove(member);

    /// <summary>The members besides this one that do not know a feature level, or have not been seen.</summary>
    public IEnumerable<(MemberId Member, bool IsSeen)> Behind(int level, int assumed = 0) =>
        Roster
            .Seats.Where(seat =>
                !seat.IsAwaited && seat.Id != self && _levels.GetValueOrDefault(seat.Id, assumed) < level
            )
            .Select(seat => (seat.Id, _levels.ContainsKey(seat.Id)));

    /// <summary>Somebody asks for a change, and hears when it is in force, or why it cannot be.</summary>
    public void Take(ChangeInput asked, Broadcast order, int level, Instant now, MemberEffects effects)
    {
        if (!order.MayOrder)
        {
            effects.CommandFailures.Add(
                (
                    asked.Caller,
                    new Failure(
                        FailureKind.NotDone,
                        order.Raft.Leader is { IsNone: false } leader && leader != self
                            ? leader == Formation.Carrier
                                ? "Something else orders for this cluster: members come and go by the list in each one's ordo.json."
                                : $"Member {leader} leads, and this one does not. Send the request there."
                            : "No leader is ready: a majority of those who vote must run. See 'ordo cluster status'."
                    )
                )
            );
            return;
        }

        var (next, refusal) = IsUnderWay ? (null, Busy) : Next(asked.Change, order, level, now);
        refusal ??= next is null ? null : RefusalOf(next, level, now);
        if (refusal is not null)
        {
            effects.CommandFailures.Add((asked.Caller, new Failure(FailureKind.Refused, refusal)));
        }
        else if (next is null)
        {
            effects.Results.Add((asked.Caller, CommandResult.Of(CommandStatus.Ok))); // It is so already.
        }
        else if (TryOffer(next, order))
        {
            _caller = asked.Caller;
        }
        else
        {
            effects.CommandFailures.Add(
                (asked.Caller, new Failure(FailureKind.NotDone, "The leader takes nothing at the moment. Retry."))
            );
        }
    }

    /// <summary>The leader takes the next step towards what is wanted, if there is one.</summary>
    public void Lead(Broadcast order, int level, Instant now)
    {
        if (order.MayOrder && !IsUnderWay && Step(order, level, now) is { } next)
        {
            TryOffer(next, order);
        }
    }

    /// <summary>A roster is ordered: it is in force.</summary>
    public void Applied(Roster roster, MemberEffects effects)
    {
        Roster = roster;
        effects.Roster = roster;
        if (_caller is { } caller && !IsUnderWay)
        {
            effects.Results.Add((caller, CommandResult.Of(CommandStatus.Ok)));
            _caller = null;
        }
    }

    /// <summary>Somebody else leads, or in another term: what this member was asked for may happen or not.</summary>
    public void LeaderChanged(MemberEffects effects)
    {
        _offered = 0;
        if (_caller is { } caller)
        {
            effects.CommandFailures.Add((caller, new Failure(FailureKind.Unknown, NotSeen)));
            _caller = null;
        }
    }

    private bool TryOffer(Roster next, Broadcast order)
    {
        var isOffered = order.TryChange(next);
        _offered = isOffered ? next.Version : _offered;
        return isOffered;
    }

    private Roster? Step(Broadcast order, int level, Instant now)
    {
        foreach (var seat in Roster.Seats)
        {
            var greeting =
                _greetings.TryGetValue(seat.Id.Value, out var last) && now - last.At < Fresh ? last.Hello : null;
            if (
                greeting is { IsDamaged: true }
                && greeting.Mark == seat.Mark
                && Awaiting(seat) is var without
                && StandsFirmly(without, order, level, now)
            )
            {
                return without;
            }

            if (
                seat.IsAwaited
                && greeting is { Roster: null, Level: >= FeatureLevel.Members }
                && greeting.Level >= level
            )
            {
                return Roster.With(At(greeting, seat with { Mark = greeting.Mark }));
            }

            if (
                seat is { IsAwaited: false, Votes: false, IsToVote: true }
                && order.Raft.HasCaughtUp(seat.Id)
                && Roster.With(seat with { Votes = true }) is var next
                && SilentIn(next, now) is null
            )
            {
                return next;
            }
        }

        // Once everybody speaks TLS, nobody needs to take anything else.
        return
            !Roster.IsSecure
            && isSecure
            && Roster.Seats.All(seat =>
                seat.Id == self
                || (
                    _greetings.TryGetValue(seat.Id.Value, out var last)
                    && last.Hello is { IsSecure: true } hello
                    && hello.Mark == seat.Mark
                )
            )
            ? Roster with
            {
                IsSecure = true,
                Version = Roster.Version + 1,
            }
            : null;
    }

    /// <summary>
    /// Whether nobody has to decide: all others are what they are to be, and a majority of them has everything.
    /// </summary>
    /// <remarks>
    /// One member after the other, so that what was acknowledged is never on fewer disks than a majority needs.
    /// </remarks>
    private bool StandsFirmly(Roster without, Broadcast order, int level, Instant now) =>
        Roster.Seats.All(seat => !seat.IsAwaited && seat.Votes == seat.IsToVote)
        && 2 * without.Membership.Voters.Count(voter => voter == self || order.Raft.HasCaughtUp(voter))
            > without.Membership.Voters.Count
        && RefusalOf(without, level, now) is null;

    /// <summary>The roster without the directory of a member, for which another one is awaited.</summary>
    private Roster Awaiting(Seat seat) =>
        Roster.With(seat with { Id = NewLife(seat.Id.Value), Mark = Guid.Empty, Votes = false });

    /// <summary>The seat with the addresses that its member tells.</summary>
    private static Seat At(Hello greeting, Seat seat) =>
        greeting.Peers.Length == 0 ? seat : seat with { Peers = greeting.Peers, Api = greeting.Api };

    /// <summary>
    /// The roster that a change makes, or null when it is so already; or one line that says why it cannot be.
    /// </summary>
    private (Roster? Next, string? Refusal) Next(MemberChange change, Broadcast order, int level, Instant now)
    {
        if (change is MemberChange.Add add)
        {
            return Add(add.Newcomer, add.IsLearner, level);
        }

        var number = change.Member;
        if (Roster[number] is not { } seat)
        {
            return (
                null,
                $"There is no member {number}; the cluster has {string.Join(", ", Roster.Seats.Select(other => other.Id))}."
            );
        }

        return change switch
        {
            MemberChange.Promote when seat.IsToVote => (null, null),
            MemberChange.Promote when !order.Raft.HasCaughtUp(seat.Id) => (
                null,
                $"Member {number} lacks the newest entries. Promote it once 'ordo cluster status' shows that it has caught up."
            ),
            MemberChange.Promote => (Roster.With(seat with { Votes = true, IsToVote = true }), null),
            MemberChange.Remove when seat.Votes && Roster.Membership.Voters.Count == 1 => (
                null,
                $"Member {number} has the only vote. Add another member first."
            ),
            MemberChange.Remove => (Roster.Without(number), null),
            _ when seat.IsAwaited => (null, null),
            _ when seat.Id == self || IsHeard(seat.Id, now) => (
                null,
                $"Member {number} is there with its directory: there is nothing to replace. To take it out of the cluster, run 'ordo cluster remove {number}'."
            ),
            _ when seat.Votes && Roster.Membership.Voters.Count == 1 => (
                null,
                $"Member {number} has the only vote: nobody else can say what it had."
            ),
            _ => (Awaiting(seat), null),
        };
    }

    /// <summary>A life that no member has had, also none that was removed long ago.</summary>
    private MemberId NewLife(int number) => new(number, (int)Roster.Version + 1);

    private (Roster? Next, string? Refusal) Add(Hello newcomer, bool isLearner, int level)
    {
        var number = newcomer.From.Value;
        if (Roster.Of(newcomer.Mark) is not null)
        {
            return (null, $"Member {number} belongs to the cluster already.");
        }

        if (newcomer.Roster is { } other)
        {
            return (
                null,
                other.Cluster == Roster.Cluster
                    ? $"Member {number} was removed from this cluster, and its directory cannot come back. Start it with an empty one, and add it again."
                    : $"Member {number} at {newcomer.Peers} belongs to another cluster, {other.Cluster}. Start it with an empty directory, and add it again."
            );
        }

        if (Roster[number] is { } taken)
        {
            return (
                null,
                taken.IsAwaited
                    ? $"Member {number} is awaited, and joins by itself once it finds the others: name them in its configuration."
                    : $"There is a member {number} already. Start the new one with another number; or, if it has lost its directory, run 'ordo cluster replace {number}'."
            );
        }

        return newcomer.Level < Math.Max(FeatureLevel.Members, level)
            ? (null, $"Member {number} runs an older version. Update it first.")
            : (
                Roster.With(
                    new Seat(NewLife(number), newcomer.Mark, Votes: false, !isLearner, newcomer.Peers, newcomer.Api)
                ),
                null
            );
    }

    /// <summary>Whoever stays must know of such changes, and of those who vote then a majority must be there.</summary>
    private string? RefusalOf(Roster next, int level, Instant now)
    {
        if (
            level < FeatureLevel.Members
            && Behind(FeatureLevel.Members).FirstOrDefault(behind => next.Seats.Any(seat => seat.Id == behind.Member))
                is { Member.IsNone: false } old
        )
        {
            return old.IsSeen
                ? $"Member {old.Member} runs a version whose members cannot change. Update it first."
                : $"Member {old.Member} was not seen since this one has started. Members can change once all that stay have shown that they know how.";
        }

        if (next.Version > Incarnation.MaxLife)
        {
            return "The members of this cluster have changed a million times, and cannot any more.";
        }

        return SilentIn(next, now);
    }

    /// <summary>Who keeps a roster from having a majority, in a sentence; null when nobody does.</summary>
    private string? SilentIn(Roster next, Instant now)
    {
        var voters = next.Membership.Voters;
        var silent = voters.Where(voter => voter != self && !IsHeard(voter, now)).ToList();
        return voters.Count - silent.Count > voters.Count / 2
            ? null
            : $"Of the {voters.Count} that would vote then, {string.Join(" and ", silent)} cannot be heard: nothing could be ordered any more. Start {(silent.Count == 1 ? "it" : "them")} first.";
    }

    private bool IsHeard(MemberId member, Instant now) => _heard.TryGetValue(member, out var at) && now - at < Fresh;
}
