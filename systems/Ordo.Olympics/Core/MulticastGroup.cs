using System.Text.Json.Serialization;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Core;

/// <summary>One version of the multicast group's member list. Each front end that joins starts a new view.</summary>
/// <param name="Members">
/// Maps each front end's ID to its incarnation. A front end gets a new incarnation number each time it joins.
/// </param>
internal sealed record GroupView(long Number, IReadOnlyDictionary<int, long> Members);

/// <summary>
/// A front end of another implementation, which supports only <c>multicastMsg</c> and <c>multicastAck</c>.
/// </summary>
/// <remarks>
/// Such a front end does not support the messages that a membership change requires, so the group removes it as soon as
/// any other member joins or fails.
/// </remarks>
internal sealed record ForeignMember(int Pid, long Incarnation, string Address, long View);

/// <summary>A command that changes the group.</summary>
[JsonDerivedType(typeof(Join), "join")]
[JsonDerivedType(typeof(RemoveMember), "leave")]
[JsonDerivedType(typeof(CompleteView), "complete-view")]
[JsonDerivedType(typeof(RecordRequestCount), "record-requests")]
[JsonDerivedType(typeof(RecordRaffleWinner), "draw")]
internal abstract record GroupChange
{
    /// <summary>
    /// Adds a front end and starts a new <see cref="GroupView"/>. If the group still lists a front end with the same
    /// ID, for example from before a restart, that entry is removed.
    /// </summary>
    public sealed record Join(int Pid, long Incarnation, string Address, bool IsForeign = false) : GroupChange;

    /// <summary>
    /// Removes a front end that seems to have failed. If the front end is in fact alive, it joins again under a new
    /// identifier (its incarnation).
    /// </summary>
    public sealed record RemoveMember(long Incarnation) : GroupChange;

    /// <summary>
    /// Records that all requests of a <see cref="GroupView"/> have been delivered, and stores the resulting state of
    /// the raffle.
    /// </summary>
    public sealed record CompleteView(long View, Raffle Raffle) : GroupChange;

    /// <summary>Records new client requests of a front end. The command's position in the log orders them.</summary>
    public sealed record RecordRequestCount(int Pid, int RequestCount) : GroupChange;

    /// <summary>Records a raffle winner, and excludes the entries of that draw from later draws.</summary>
    /// <param name="LastMulticastEntry">The last entry of the draw, in multicast order.</param>
    /// <param name="LastLogEntry">The last entry of the draw, in the order of the cluster's log.</param>
    public sealed record RecordRaffleWinner(
        LamportTimestamp LastMulticastEntry,
        LamportTimestamp LastLogEntry,
        string Winner
    ) : GroupChange;
}

/// <summary>
/// The membership of the multicast group. Every front end sees the same sequence of views, because all changes go
/// through the cluster's log.
/// </summary>
/// <remarks>This is the membership service that virtual synchrony requires (Birman and Joseph, 1987).</remarks>
internal class MulticastGroup
{
    private const int MaxRecentWinners = 5;

    /// <summary>
    /// Maps each live front end's ID to its incarnation. A front end gets a new incarnation number each time it joins.
    /// </summary>
    public Dictionary<int, long> LiveMembers { get; init; } = [];

    /// <summary>The non-Ordo front end in <see cref="LiveMembers"/>, or null if there is none.</summary>
    public ForeignMember? ForeignMember { get; set; }

    /// <summary>The address of each live front end, by incarnation.</summary>
    public Dictionary<long, string> Addresses { get; init; } = [];

    /// <summary>
    /// The views that may still have undelivered requests, oldest first. A view is one version of the member list. Each
    /// front end that joins starts a new view.
    /// </summary>
    public List<GroupView> Views { get; init; } = [];

    /// <summary>The number of views that have been started.</summary>
    public long ViewCount { get; set; }

    /// <summary>The state of the raffle when the oldest view in <see cref="Views"/> began.</summary>
    public Raffle BaseRaffle { get; set; } = Raffle.Empty;

    /// <summary>The timestamp of the last client request that took part in a raffle draw.</summary>
    public LamportTimestamp LastDrawnEntry { get; set; }

    /// <summary>The raffle that results from ordering requests by the cluster's log instead of the multicast.</summary>
    public Raffle LogRaffle { get; set; } = Raffle.Empty;

    /// <summary>The most recent winners, oldest first.</summary>
    public List<string> Winners { get; init; } = [];

    /// <summary>Returns a copy that later changes do not affect.</summary>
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

        // Discard a view if all its members have failed, because nobody can deliver its remaining requests.
        Views.RemoveAll(view => !view.Members.Any(IsLiveMember));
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
