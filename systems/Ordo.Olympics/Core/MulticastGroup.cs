using System.Text.Json.Serialization;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Core;

/// <summary>The front ends that order requests together, from one join until the next.</summary>
/// <param name="Members">The run of each front end, by its number.</param>
internal sealed record GroupView(long Number, IReadOnlyDictionary<int, long> Members);

/// <summary>A member that speaks only the source's <c>multicastMsg</c> and <c>multicastAck</c>.</summary>
/// <remarks>It cannot flush or close a view, so it is removed as soon as any other member joins or fails.</remarks>
internal sealed record ForeignMember(int Pid, long Incarnation, string Address, long View);

/// <summary>A command that changes the group.</summary>
[JsonDerivedType(typeof(Join), "join")]
[JsonDerivedType(typeof(RemoveMember), "leave")]
[JsonDerivedType(typeof(CompleteView), "complete-view")]
[JsonDerivedType(typeof(RecordRequestCount), "record-requests")]
[JsonDerivedType(typeof(RecordRaffleWinner), "draw")]
internal abstract record GroupChange
{
    /// <summary>Adds a front end and starts a new view. An earlier run with the same number is removed.</summary>
    public sealed record Join(int Pid, long Incarnation, string Address, bool IsForeign = false) : GroupChange;

    /// <summary>Removes a front end that seems to have failed. If it is alive, it joins again as a new run.</summary>
    public sealed record RemoveMember(long Incarnation) : GroupChange;

    /// <summary>All requests of a view are delivered.</summary>
    public sealed record CompleteView(long View, Raffle Raffle) : GroupChange;

    /// <summary>A front-end has taken requests, which are ordered by this.</summary>
    public sealed record RecordRequestCount(int Pid, int RequestCount) : GroupChange;

    /// <summary>The raffle has a winner; those entered until then do not take part again.</summary>
    /// <param name="LastMulticastEntry">The last entry in the order of the front-ends.</param>
    /// <param name="LastLogEntry">The last entry in that of the cluster.</param>
    public sealed record RecordRaffleWinner(
        LamportTimestamp LastMulticastEntry,
        LamportTimestamp LastLogEntry,
        string Winner
    ) : GroupChange;
}

/// <summary>
/// Which front-ends order requests together: the same on each, because the cluster orders the changes.
/// </summary>
/// <remarks>Birman and Joseph (1987) call it virtual synchrony.</remarks>
internal class MulticastGroup
{
    private const int MaxRecentWinners = 5;

    /// <summary>Who is there: the number of each, and its run.</summary>
    public Dictionary<int, long> LiveMembers { get; init; } = [];

    /// <summary>The member of <see cref="LiveMembers"/> that is a foreign front end, if there is one.</summary>
    public ForeignMember? ForeignMember { get; set; }

    /// <summary>Where they are, by their runs.</summary>
    public Dictionary<long, string> Addresses { get; init; } = [];

    /// <summary>The views of which somebody may still lack requests, the present one last.</summary>
    public List<GroupView> Views { get; init; } = [];

    /// <summary>How many views there were.</summary>
    public long ViewCount { get; set; }

    /// <summary>What there was before the first of <see cref="Views"/>.</summary>
    public Raffle BaseRaffle { get; set; } = Raffle.Empty;

    /// <summary>The last request that took part in a draw.</summary>
    public LamportTimestamp LastDrawnEntry { get; set; }

    /// <summary>
    /// The order in which this state has heard of requests: the cluster's, where the front-ends need none of their own.
    /// </summary>
    public Raffle LogRaffle { get; set; } = Raffle.Empty;

    /// <summary>The winners so far, the newest last.</summary>
    public List<string> Winners { get; init; } = [];

    /// <summary>What it is at this moment, for a reader who keeps it.</summary>
    public MulticastGroup Clone() =>
        new()
        {
            LiveMembers = new(LiveMembers),
            ForeignMember = ForeignMember,
            Addresses = new(Addresses),
            Views = [.. Views],
            ViewCount = ViewCount,
            BaseRaffle = BaseRaffle,
            LastDrawnEntry = LastDrawnEntry,
            LogRaffle = LogRaffle,
            Winners = [.. Winners],
        };

    public bool Apply(GroupChange command)
    {
        switch (command)
        {
            case GroupChange.Join { IsForeign: true } join
                when LiveMembers.ContainsKey(join.Pid) && ForeignMember?.Pid != join.Pid:
                return false;
            case GroupChange.Join(var pid, var incarnation, var address, var isForeign):
                RemoveForeignMember();
                LiveMembers[pid] = incarnation;
                Addresses[incarnation] = address;
                Views.Add(new GroupView(++ViewCount, new Dictionary<int, long>(LiveMembers)));
                ForeignMember = isForeign ? new ForeignMember(pid, incarnation, address, ViewCount) : null;
                break;
            case GroupChange.RemoveMember(var incarnation) when LiveMembers.ContainsValue(incarnation):
                RemoveForeignMember();
                foreach (var (pid, _) in LiveMembers.Where(member => member.Value == incarnation).ToList())
                {
                    LiveMembers.Remove(pid);
                }

                break;
            case GroupChange.CompleteView(var view, var raffle)
                when Views is [var first, _, ..] && first.Number == view:
                Views.RemoveAt(0);
                BaseRaffle = raffle;
                break;
            case GroupChange.RecordRequestCount(var pid, var requests):
                var previousCount = LogRaffle.RequestCount;
                LogRaffle = LogRaffle.AddRequests(requests, index => new LamportTimestamp(
                    previousCount + index + 1,
                    pid
                ));
                break;
            case GroupChange.RecordRaffleWinner(var lastMulticastEntry, var lastLogEntry, var winner):
                LastDrawnEntry = lastMulticastEntry.CompareTo(LastDrawnEntry) > 0 ? lastMulticastEntry : LastDrawnEntry;
                LogRaffle = LogRaffle.RemoveEntriesThrough(lastLogEntry);
                Winners.Add(winner);
                Winners.RemoveRange(0, Math.Max(0, Winners.Count - MaxRecentWinners));
                break;
        }

        Views.RemoveAll(view => !view.Members.Any(IsLiveMember)); // What only they had delivered is gone with them.
        Addresses.Keys.Except(LiveMembers.Values).ToList().ForEach(incarnation => Addresses.Remove(incarnation));
        return true;
    }

    public bool IsLiveMember(KeyValuePair<int, long> member) =>
        LiveMembers.TryGetValue(member.Key, out var incarnation) && incarnation == member.Value;

    private void RemoveForeignMember()
    {
        if (ForeignMember is not null)
        {
            LiveMembers.Remove(ForeignMember.Pid);
            ForeignMember = null;
        }
    }
}
