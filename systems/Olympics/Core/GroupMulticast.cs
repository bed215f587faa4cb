using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Olympics.Core;

/// <summary>
/// Runs the totally ordered multicast for one front end, and preserves the order when front ends join or fail.
/// </summary>
/// <remarks>
/// A view is one version of the group's member list. Each front end that joins starts a new view. Each view has its own
/// <see cref="SingleViewMulticast"/>. All requests of one view are delivered before those of the next view.
/// </remarks>
/// <param name="self">The ID of this front end.</param>
/// <param name="incarnation">A number that identifies this front end from its join until its removal.</param>
internal sealed class GroupMulticast(int self, long incarnation)
{
    /// <summary>
    /// Each view has its own range of logical times, so timestamps are unique while the registry keeps its state.
    /// Without <c>--replicated</c>, a dispatcher restart resets the view numbers, and timestamps can repeat.
    /// </summary>
    private const long LogicalTimesPerView = 1_000_000_000_000;

    /// <summary>
    /// The maximum number of buffered messages from future views. Such a message arrives when its sender learns of a
    /// join before this front end does. This front end usually catches up within milliseconds.
    /// </summary>
    private const int MaxFutureViewMessages = 100_000;

    private readonly SortedDictionary<long, (GroupView View, SingleViewMulticast Multicast)> _views = [];
    private readonly List<(long From, long View, GroupMessage Message)> _futureViewMessages = [];
    private MulticastGroup _groupMembership = new();

    /// <summary>The messages to send to every other front end, in order. The caller clears the list.</summary>
    public List<(long View, GroupMessage Message)> Outbox { get; } = [];

    /// <summary>
    /// The delivered requests, in order. The list stays empty while <see cref="Raffle"/> is null. The caller clears the
    /// list.
    /// </summary>
    public List<LamportTimestamp> Delivered { get; } = [];

    /// <summary>
    /// The state of the raffle. It is null until the other front ends have delivered all requests from before this
    /// front end joined.
    /// </summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>
    /// A command that reports the oldest view as fully delivered, or null if there is nothing to report. The caller
    /// submits it to the registry. Submitting it more than once is harmless.
    /// </summary>
    public GroupChange? PendingChange =>
        Raffle is { } raffle && _views.Count > 1 && _views.First() is var (number, first) && first.Multicast.IsComplete
            ? new GroupChange.CompleteView(number, raffle)
            : null;

    /// <summary>The number of requests that are not delivered yet.</summary>
    public int HeldBackCount => _views.Values.Sum(view => view.Multicast.HeldBackCount);

    /// <summary>Returns the value of the logical clocks at the start of a view.</summary>
    private static long GetViewStartLogicalTime(long view) => view * LogicalTimesPerView;

    /// <summary>
    /// Multicasts client requests. Returns the first timestamp, or null if this front end is not in the group yet.
    /// </summary>
    public LamportTimestamp? MulticastRequests(int count = 1)
    {
        var timestamp =
            _views.Count > 0 ? _views.Last().Value.Multicast.MulticastRequests(count) : (LamportTimestamp?)null;
        CollectOutput();
        return timestamp;
    }

    /// <summary>Handles a message from another front end.</summary>
    /// <param name="from">
    /// The sender's incarnation, which is the number that identifies the sender from its join until its removal.
    /// </param>
    public void Receive(long from, long view, GroupMessage message)
    {
        if (view > _groupMembership.ViewCount && _futureViewMessages.Count < MaxFutureViewMessages)
        {
            _futureViewMessages.Add((from, view, message));
        }
        else if (
            _views.TryGetValue(view, out var entry)
            && entry.View.Members.FirstOrDefault(member => member.Value == from) is { Value: > 0 } sender
            && _groupMembership.IsLiveMember(sender)
        )
        {
            entry.Multicast.Receive(sender.Key, message);
            CollectOutput();
        }
    }

    /// <summary>Catches up with the current state of the group. Intermediate states may be skipped.</summary>
    public void UpdateMembership(MulticastGroup group)
    {
        _groupMembership = group;
        foreach (
            var view in group.Views.Where(view =>
                view.Members.GetValueOrDefault(self) == incarnation && !_views.ContainsKey(view.Number)
            )
        )
        {
            _views[view.Number] = (
                view,
                new SingleViewMulticast([.. view.Members.Keys], self, GetViewStartLogicalTime(view.Number))
            );
        }

        foreach (var (number, (view, multicast)) in _views.ToList())
        {
            if (group.Views.All(open => open.Number != number))
            {
                multicast.DeliverRemainingRequests();
                CollectOutput();
                _views.Remove(number);
                continue;
            }

            foreach (var failed in view.Members.Where(member => !group.IsLiveMember(member)))
            {
                multicast.OnMemberFailed(failed.Key);
            }

            if (number != _views.Last().Key)
            {
                multicast.AnnounceNoMoreRequests();
            }
        }

        Raffle ??= _views.Count > 0 && _views.First().Key == group.Views[0].Number ? group.BaseRaffle : null;
        Raffle = Raffle?.RemoveEntriesThrough(group.LastDrawnEntry);
        CollectOutput();
        var early = _futureViewMessages.ToList();
        _futureViewMessages.Clear();
        early.ForEach(message => Receive(message.From, message.View, message.Message));
    }

    private void CollectOutput()
    {
        foreach (var (number, (_, multicast)) in _views)
        {
            Outbox.AddRange(multicast.Outbox.Select(message => (number, message)));
            multicast.Outbox.Clear();
        }

        if (Raffle is not null && _views.Count > 0)
        {
            var delivered = _views.First().Value.Multicast.Delivered;
            Raffle = delivered.Count > 0 ? Raffle.AddRequests(delivered.Count, index => delivered[index]) : Raffle;
            Delivered.AddRange(delivered);
            delivered.Clear();
        }
    }
}
