namespace Ordo.Olympics.Machine;

/// <summary>One front-end's part in the order of all requests, while front-ends come and go.</summary>
/// <remarks>There is a <see cref="TotalOrder"/> for each view of the group, one after the other.</remarks>
/// <param name="self">Its number.</param>
/// <param name="run">Another one each time that it starts.</param>
internal sealed class RequestOrder(int self, long run)
{
    private const int MostEarly = 10_000; // Messages of a view that this front-end has not heard of; it does within milliseconds.
    private const long TimesOfView = 1_000_000_000_000; // So no stamp ever comes again.

    private readonly SortedDictionary<long, (View View, TotalOrder Order)> _orders = [];
    private readonly List<(long From, long View, OrderMessage Message)> _early = [];
    private Group _group = new();

    /// <summary>What every other front-end is to be told, in this order; cleared by whoever sends it.</summary>
    public List<(long View, OrderMessage Message)> Outbox { get; } = [];

    /// <summary>
    /// The requests in their order, since <see cref="Raffle"/> is known; cleared by whoever takes them.
    /// </summary>
    public List<Stamp> Delivered { get; } = [];

    /// <summary>Null until it is known what there was before this front-end came.</summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>What the group must learn from this front-end; it may be submitted more than once.</summary>
    public GroupChange? Change =>
        Raffle is { } after && _orders.Count > 1 && _orders.First() is var (number, first) && first.Order.IsComplete
            ? new GroupChange.Complete(number, after)
            : null;

    /// <summary>
    /// Takes requests of clients, and gives the stamp of the first; null while this front-end is not in the group.
    /// </summary>
    public Stamp? Submit(int count = 1)
    {
        var stamp = _orders.Count > 0 ? _orders.Last().Value.Order.Submit(count) : (Stamp?)null;
        Collect();
        return stamp;
    }

    /// <summary>Takes what another front-end says of a view.</summary>
    /// <param name="from">Its run.</param>
    public void Receive(long from, long view, OrderMessage message)
    {
        if (view > _group.Count && _early.Count < MostEarly)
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

    /// <summary>Takes the group as it is now; some changes between may never have been seen.</summary>
    public void Follow(Group group)
    {
        _group = group;
        foreach (
            var view in group.Views.Where(view =>
                view.Members.GetValueOrDefault(self) == run && !_orders.ContainsKey(view.Number)
            )
        )
        {
            _orders[view.Number] = (view, new TotalOrder([.. view.Members.Keys], self, view.Number * TimesOfView));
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
                order.Lose(gone.Key);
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

    /// <summary>Says once what is here, after any number of messages.</summary>
    public void Acknowledge()
    {
        foreach (var (_, order) in _orders.Values)
        {
            order.Acknowledge();
        }

        Collect();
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
