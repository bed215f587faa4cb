namespace Ordo.Olympics.Machine;

/// <summary>Brings the requests of some front-ends into one order, the same on each, whoever of them dies.</summary>
/// <remarks>
/// Lamport's multicast (specs/s10 §9): a request is delivered when nothing can come before it. Here it also waits until
/// every living front-end has it, so that none is delivered and then lost with its taker; and when one dies, the others
/// tell each other what they have of it before they go on. It is for those front-ends only: <see cref="RequestOrder"/>
/// has another one as soon as somebody comes.
/// </remarks>
/// <param name="members">The numbers of the front-ends.</param>
/// <param name="self">The number of this one.</param>
/// <param name="start">The time before the first request.</param>
internal sealed class TotalOrder(IReadOnlyCollection<int> members, int self, long start = 0)
{
    private const long Never = long.MaxValue; // The time of the next request where there will be none.

    private readonly SortedSet<Stamp> _waiting = [];
    private readonly long[] _received = new long[members.Max() + 1];
    private readonly long[] _heard = new long[members.Max() + 1];
    private readonly IReadOnlyList<long>[] _has =
    [
        .. Enumerable.Repeat(new long[members.Max() + 1], members.Max() + 1),
    ];
    private readonly HashSet<int> _gone = [];
    private readonly HashSet<(int Gone, int By)> _told = [];
    private long _clock = start;
    private bool _isClosed;
    private bool _owesWord;

    /// <summary>What every other front-end is to be told, in this order; cleared by whoever sends it.</summary>
    public List<OrderMessage> Outbox { get; } = [];

    /// <summary>The requests in their order; cleared by whoever takes them.</summary>
    public List<Stamp> Delivered { get; } = [];

    /// <summary>Whether all is delivered that any of them has taken or will take.</summary>
    public bool IsComplete =>
        _isClosed && _waiting.Count == 0 && Others.All(other => _heard[other] == Never && HasToldAll(other));

    private IEnumerable<int> Others => members.Where(member => member != self && !_gone.Contains(member));

    /// <summary>Takes requests of clients, and gives the stamp of the first.</summary>
    public Stamp Submit(int count = 1)
    {
        var stamp = new Stamp(_clock + 1, self);
        _clock += count;
        Add(stamp, count);
        Outbox.Add(new OrderMessage.Request(stamp, count));
        Deliver();
        return stamp;
    }

    /// <summary>Takes what another front-end says.</summary>
    public void Receive(int from, OrderMessage message)
    {
        switch (message)
        {
            case OrderMessage.Request(var stamp, var count):
                var last = stamp.Time + count - 1;
                _heard[from] = stamp.Pid == from ? last : _heard[from];
                _clock = Math.Max(_clock, last);
                Add(stamp, count);
                _owesWord = true;
                break;
            case OrderMessage.Seen(var time, var received):
                _heard[from] = time;
                _has[from] = received;
                _clock = time == Never ? _clock : Math.Max(_clock, time);
                break;
            case OrderMessage.Gone(var pid):
                _told.Add((pid, from));
                break;
        }

        Deliver();
    }

    /// <summary>A front-end is out, and nothing that comes from it is taken any more.</summary>
    public void Lose(int pid)
    {
        if (_gone.Add(pid))
        {
            Outbox.AddRange(
                _waiting.Where(stamp => _gone.Contains(stamp.Pid)).Select(stamp => new OrderMessage.Request(stamp))
            );
            Outbox.Add(new OrderMessage.Gone(pid));
            _owesWord = true;
            Deliver();
        }
    }

    /// <summary>No request is taken here any more.</summary>
    public void Close()
    {
        _owesWord |= !_isClosed;
        _isClosed = true;
    }

    /// <summary>Somebody has found it complete: then everybody has all of it, though not everybody knows.</summary>
    public void Complete()
    {
        Delivered.AddRange(_waiting);
        _waiting.Clear();
    }

    /// <summary>Says once what is here, after any number of messages: that covers all of them.</summary>
    public void Acknowledge()
    {
        if (_owesWord)
        {
            _owesWord = false;
            Outbox.Add(new OrderMessage.Seen(_isClosed ? Never : _clock, [.. _received]));
        }
    }

    /// <summary>What one front-end took comes in its order, so the last one tells of all before it.</summary>
    private void Add(Stamp first, int count)
    {
        for (var time = Math.Max(first.Time, _received[first.Pid] + 1); time < first.Time + count; time++)
        {
            _received[first.Pid] = time;
            _waiting.Add(first with { Time = time });
        }
    }

    private void Deliver()
    {
        while (_waiting.Count > 0 && IsNext(_waiting.Min))
        {
            Delivered.Add(_waiting.Min);
            _waiting.Remove(_waiting.Min);
        }
    }

    private bool IsNext(Stamp stamp) =>
        Others.All(other =>
            _heard[other] >= stamp.Time
            && (stamp.Pid == other || _has[other][stamp.Pid] >= stamp.Time)
            && HasToldAll(other)
        );

    private bool HasToldAll(int other) => _gone.All(pid => _told.Contains((pid, other)));
}
