using System.Text.Json.Serialization;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Olympics.Core;

/// <summary>One version of the multicast group's member list. Each front end that joins starts a new view.</summary>
/// <param name="Members">
/// Maps each front end's ID to its incarnation. A front end gets a new incarnation number each time it joins.
/// </param>
internal sealed record GroupView(long Number, IReadOnlyDictionary<int, long> Members);

/// <summary>A command that changes the group.</summary>
[JsonDerivedType(typeof(Join), "join")]
[JsonDerivedType(typeof(RemoveMember), "leave")]
[JsonDerivedType(typeof(CompleteView), "complete-view")]
[JsonDerivedType(typeof(RecordRaffleWinner), "draw")]
internal abstract record GroupChange
{
    /// <summary>
    /// Adds a front end and starts a new <see cref="GroupView"/>. If the group still lists a front end with the same
    /// ID, for example from before a restart, that entry is removed.
    /// </summary>
    public sealed record Join(int Pid, long Incarnation, string Address) : GroupChange;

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

    /// <summary>Records a raffle winner, and excludes the entries of that draw from later draws.</summary>
    /// <param name="LastEntry">The last entry that took part in the draw.</param>
    public sealed record RecordRaffleWinner(LamportTimestamp LastEntry, string Winner) : GroupChange;
}

/// <summary>
/// The membership of the multicast group. Every front end sees the same sequence of views, because all changes go
/// through the registry.
/// </summary>
/// <remarks>This is the membership service that virtual synchrony requires (Birman and Joseph, 1987).</remarks>
internal sealed class MulticastGroup
{
    private const int MaxRecentWinners = 5;

    /// <summary>
    /// Maps each live front end's ID to its incarnation. A front end gets a new incarnation number each time it joins.
    /// </summary>
    public Dictionary<int, long> LiveMembers { get; init; } = [];

    /// <summary>The address of each live front end, by incarnation.</summary>
    public Dictionary<long, string> Addresses { get; init; } = [];

    /// <summary>
    /// The views that may still have undelivered requests, oldest first. A view is one version of the member list. Each
    /// front end that joins starts a new view.
    /// </summary>
    public List<GroupView> Views { get; init; } = [];

    /// <summary>The number of changes that have been applied.</summary>
    public long ChangeCount { get; set; }

    /// <summary>The number of views that have been started.</summary>
    public long ViewCount { get; set; }

    /// <summary>The state of the raffle when the oldest view in <see cref="Views"/> began.</summary>
    public Raffle BaseRaffle { get; set; } = Raffle.Empty;

    /// <summary>The timestamp of the last client request that took part in a raffle draw.</summary>
    public LamportTimestamp LastDrawnEntry { get; set; }

    /// <summary>The most recent winners, oldest first.</summary>
    public List<string> Winners { get; init; } = [];

    /// <summary>Returns a copy that later changes do not affect.</summary>
    public MulticastGroup Clone() =>
        new()
        {
            LiveMembers = new(LiveMembers),
            ChangeCount = ChangeCount,
            Addresses = new(Addresses),
            Views = [.. Views],
            ViewCount = ViewCount,
            BaseRaffle = BaseRaffle,
            LastDrawnEntry = LastDrawnEntry,
            Winners = [.. Winners],
        };

    public void Apply(GroupChange command)
    {
        switch (command)
        {
            case GroupChange.Join(var pid, var incarnation, var address):
                LiveMembers[pid] = incarnation;
                Addresses[incarnation] = address;
                Views.Add(new GroupView(++ViewCount, new Dictionary<int, long>(LiveMembers)));
                break;
            case GroupChange.RemoveMember(var incarnation) when LiveMembers.ContainsValue(incarnation):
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
            case GroupChange.RecordRaffleWinner(var lastEntry, var winner):
                LastDrawnEntry = lastEntry.CompareTo(LastDrawnEntry) > 0 ? lastEntry : LastDrawnEntry;
                BaseRaffle = BaseRaffle.RemoveEntriesThrough(LastDrawnEntry);
                Winners.Add(winner);
                Winners.RemoveRange(0, Math.Max(0, Winners.Count - MaxRecentWinners));
                break;
        }

        // Discard a view if all its members have failed, because nobody can deliver its remaining requests.
        Views.RemoveAll(view => !view.Members.Any(IsLiveMember));
        Addresses.Keys.Except(LiveMembers.Values).ToList().ForEach(incarnation => Addresses.Remove(incarnation));
        ChangeCount++;
    }

    public bool IsLiveMember(KeyValuePair<int, long> member) =>
        LiveMembers.TryGetValue(member.Key, out var incarnation) && incarnation == member.Value;
}
