using Ordo.Systems.Core;

namespace Ordo.Olympics.Core;

/// <summary>One front end's part in the total order of all requests, while front ends join and fail.</summary>
/// <remarks>Each view of the group has its own <see cref="TotalOrder"/>. Views are delivered in order.</remarks>
/// <param name="self">The number of this front end.</param>
/// <param name="run">A number that identifies this front end from its join until its removal.</param>
internal sealed class RequestOrder(int self, long run)
{
    /// <summary>Each view has its own range of logical times, so that no timestamp is ever repeated.</summary>
    public const long TimesPerView = 1_000_000_000_000;

    /// <summary>Limits the messages that wait for their view, which usually arrives within milliseconds.</summary>
    private const int MaxEarlyMessages = 100_000;

    private readonly SortedDictionary<long, (View View, TotalOrder Order)> _orders = [];
    private readonly List<(long From, long View, OrderMessage Message)> _early = [];
    private Group _group = new();

    /// <summary>The messages to send to every other front end, in order. The caller clears the list.</summary>
    public List<(long View, OrderMessage Message)> Outbox { get; } = [];

    /// <summary>
    /// The requests delivered since <see cref="Raffle"/> became known, in order. The caller clears the list.
    /// </summary>
    public List<LamportTimestamp> Delivered { get; } = [];

    /// <summary>The raffle, or null until the views before this front end joined are complete.</summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>The change to submit to the group, if any. Submitting it more than once is harmless.</summary>
    public GroupChange? Change =>
        Raffle is { } after && _orders.Count > 1 && _orders.First() is var (number, first) && first.Order.IsComplete
            ? new GroupChange.Complete(number, after)
            : null;

    /// <summary>The number of requests that are not delivered yet.</summary>
    public int HeldBackCount => _orders.Values.Sum(view => view.Order.HeldBackCount);

    /// <summary>The first request that is not delivered yet, or null if there is none.</summary>
    public LamportTimestamp? Head =>
        _orders.Values.SelectMany(view => view.Order.HeldBack).Select(head => (LamportTimestamp?)head).FirstOrDefault();

    /// <summary>Returns the value of the logical clocks at the start of a view.</summary>
    public static long StartOf(long view) => view * TimesPerView;

    /// <summary>
    /// Multicasts client requests. Returns the first timestamp, or null if this front end is not in the group yet.
    /// </summary>
    public LamportTimestamp? Submit(int count = 1)
    {
        var stamp = _orders.Count > 0 ? _orders.Last().Value.Order.Submit(count) : (LamportTimestamp?)null;
        Collect();
        return stamp;
    }

    /// <summary>Handles a message from another front end.</summary>
    /// <param name="from">The run of the sender.</param>
    public void Receive(long from, long view, OrderMessage message)
    {
        if (view > _group.Count && _early.Count < MaxEarlyMessages)
        {
            _early.Add((from, view, message));
        }
        else if (
            _orders.TryGetValue(view, out var known)
            && known.View.Members.FirstOrDefault(member => member.Value == from) is { Value: > 0 } sender
            && _group.IsLiving(sender)
        )
        {
            known.Order.Receive(sender.Key, message);
            Collect();
        }
    }

    /// <summary>Catches up with the current state of the group. Intermediate states may be skipped.</summary>
    public void Follow(Group group)
    {
        _group = group;
        foreach (
            var view in group.Views.Where(view =>
                view.Members.GetValueOrDefault(self) == run && !_orders.ContainsKey(view.Number)
            )
        )
        {
            _orders[view.Number] = (view, new TotalOrder([.. view.Members.Keys], self, StartOf(view.Number)));
        }

        foreach (var (number, (view, order)) in _orders.ToList())
        {
            if (group.Views.All(open => open.Number != number))
            {
                order.Complete();
                Collect();
                _orders.Remove(number);
                continue;
            }

            foreach (var gone in view.Members.Where(member => !group.IsLiving(member)))
            {
                order.OnMemberFailed(gone.Key);
            }

            if (number != _orders.Last().Key)
            {
                order.Close();
            }
        }

        Raffle ??= _orders.Count > 0 && _orders.First().Key == group.Views[0].Number ? group.Before : null;
        Raffle = Raffle?.After(group.Drawn);
        Collect();
        var early = _early.ToList();
        _early.Clear();
        early.ForEach(message => Receive(message.From, message.View, message.Message));
    }

    private void Collect()
    {
        foreach (var (number, (_, order)) in _orders)
        {
            Outbox.AddRange(order.Outbox.Select(message => (number, message)));
            order.Outbox.Clear();
        }

        if (Raffle is not null && _orders.Count > 0)
        {
            var next = _orders.First().Value.Order.Delivered;
            Raffle = next.Count > 0 ? Raffle.Take(next.Count, place => next[place]) : Raffle;
            Delivered.AddRange(next);
            next.Clear();
        }
    }
}
