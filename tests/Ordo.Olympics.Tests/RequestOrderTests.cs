using Ordo.Olympics.Core;
using Ordo.Primitives;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Tests;

/// <summary>
/// Front-ends that take requests over channels of any speed, and hear late of each other's coming and going.
/// </summary>
public sealed class RequestOrderTests
{
    [Fact]
    public void Front_ends_agree_on_the_order_despite_joins_and_crashes()
    {
        foreach (var seed in TestSeed.Range(0, TestRun.Rounds(defaultTier: 500, higherTiers: 2000)))
        {
            new World(seed).Run();
        }
    }

    /// <summary>A run of a front-end, with its own copy of the group.</summary>
    private sealed class FrontEnd(int place, long run)
    {
        public int Place => place;

        public long Run => run;

        public RequestOrder Order { get; } = new(place, run);

        public Group Group { get; } = new();

        public int Applied { get; set; }

        /// <summary>What it delivered, by its place in the whole order.</summary>
        public Dictionary<long, LamportTimestamp> Log { get; } = [];

        /// <summary>What it took once it was in the group.</summary>
        public List<LamportTimestamp> Taken { get; } = [];
    }

    private sealed class World(ulong seed)
    {
        private readonly SeededRandom _random = new(seed);
        private readonly List<GroupChange> _changes = [];
        private readonly List<FrontEnd> _living = [];
        private readonly List<FrontEnd> _all = [];
        private readonly Dictionary<(long From, long To), Queue<(long View, OrderMessage Message)>> _channels = [];
        private readonly List<long> _dead = [];
        private long _runs;

        public void Run()
        {
            Start(0);
            Start(1);
            for (var step = 0; step < 1500; step++)
            {
                Step(_random.Below(1000));
            }

            for (var round = 0; round < 200; round++)
            {
                _dead.ToList().ForEach(Bury);
                _living.ToList().ForEach(frontEnd => Follow(frontEnd, _changes.Count));
                foreach (var (from, to) in _channels.Keys.ToList())
                {
                    while (Move(from, to)) { }
                }
            }

            Check();
        }

        private void Step(int chance)
        {
            if (_living.Count == 0 || chance < 4)
            {
                Start(_random.Below(4));
                return;
            }

            var any = _living[_random.Below(_living.Count)];
            switch (chance)
            {
                case < 8:
                    Kill(any);
                    break;
                case < 10: // Somebody takes a living one for dead.
                    _changes.Add(new GroupChange.Leave(any.Run));
                    break;
                case < 60 when _dead.Count > 0:
                    Bury(_dead[_random.Below(_dead.Count)]);
                    break;
                case < 200:
                    Follow(any, any.Applied + _random.Below(_changes.Count - any.Applied + 1));
                    break;
                case < 400:
                    var count = 1 + _random.Below(3);
                    if (any.Order.Submit(count) is { } stamp)
                    {
                        any.Taken.AddRange(
                            Enumerable.Range(0, count).Select(next => stamp with { Time = stamp.Time + next })
                        );
                    }

                    Take(any);
                    break;
                default:
                    var channels = _channels.Keys.Where(channel => _channels[channel].Count > 0).ToList();
                    if (channels.Count > 0)
                    {
                        var (from, to) = channels[_random.Below(channels.Count)];
                        Move(from, to);
                    }

                    break;
            }
        }

        /// <summary>A front-end starts; if one with its number lives, it ends as its process does.</summary>
        private void Start(int place)
        {
            if (_living.Find(frontEnd => frontEnd.Place == place) is { } earlier)
            {
                Kill(earlier);
            }

            _living.Add(new FrontEnd(place, ++_runs));
            _all.Add(_living[^1]);
            _changes.Add(new GroupChange.Join(place, _runs, ""));
        }

        /// <summary>Of what it has sent each other one gets some beginning.</summary>
        private void Kill(FrontEnd frontEnd)
        {
            _living.Remove(frontEnd);
            _dead.Add(frontEnd.Run);
            foreach (var (key, channel) in _channels.ToList())
            {
                if (key.To == frontEnd.Run)
                {
                    _channels.Remove(key);
                }
                else if (key.From == frontEnd.Run)
                {
                    _channels[key] = new(channel.Take(_random.Below(channel.Count + 1)));
                }
            }
        }

        private void Bury(long run)
        {
            _dead.Remove(run);
            _changes.Add(new GroupChange.Leave(run));
        }

        private void Follow(FrontEnd frontEnd, int until)
        {
            var joined = false;
            while (frontEnd.Applied < until)
            {
                frontEnd.Group.Apply(_changes[frontEnd.Applied++]);
                joined |= frontEnd.Group.Living.ContainsValue(frontEnd.Run);
            }

            var isIn = frontEnd.Group.Living.ContainsValue(frontEnd.Run);
            if (
                !isIn
                && (
                    joined
                    || _changes
                        .Take(frontEnd.Applied)
                        .Any(change => change is GroupChange.Join join && join.Run == frontEnd.Run)
                )
            )
            {
                Kill(frontEnd); // It is out, and comes again as another run.
                return;
            }

            frontEnd.Order.Follow(frontEnd.Group);
            Take(frontEnd);
        }

        private bool Move(long from, long to)
        {
            if (
                _living.Find(frontEnd => frontEnd.Run == to) is not { } receiver
                || !_channels.TryGetValue((from, to), out var channel)
                || !channel.TryDequeue(out var message)
            )
            {
                return false;
            }

            receiver.Order.Receive(from, message.View, message.Message);
            Take(receiver);
            return true;
        }

        private void Take(FrontEnd frontEnd)
        {
            var order = frontEnd.Order;
            var next = (order.Raffle?.Count ?? 0) - order.Delivered.Count;
            order.Delivered.ForEach(stamp => frontEnd.Log[++next] = stamp);
            order.Delivered.Clear();
            foreach (var other in _living.Where(other => other != frontEnd))
            {
                if (!_channels.TryGetValue((frontEnd.Run, other.Run), out var channel))
                {
                    _channels[(frontEnd.Run, other.Run)] = channel = [];
                }

                order.Outbox.ForEach(channel.Enqueue);
            }

            order.Outbox.Clear();
            if (order.Change is { } change && !_changes.Contains(change))
            {
                _changes.Add(change);
            }
        }

        private void Check()
        {
            var delivered = _all.SelectMany(frontEnd => frontEnd.Log.Values).ToHashSet();
            foreach (var frontEnd in _living)
            {
                Assert.True(
                    frontEnd.Order.Raffle is not null,
                    $"seed {seed}: run {frontEnd.Run} never learnt what was before it"
                );
                Assert.True(
                    frontEnd.Order.Raffle.Count == _living[0].Order.Raffle!.Count,
                    $"seed {seed}: counts {string.Join(' ', _living.Select(each => each.Order.Raffle?.Count))}"
                );
                Assert.True(
                    frontEnd.Order.Raffle.Entries.SequenceEqual(_living[0].Order.Raffle!.Entries),
                    $"seed {seed}: other entries"
                );
                Assert.True(
                    frontEnd.Log.All(own => !_living[0].Log.TryGetValue(own.Key, out var stamp) || stamp == own.Value),
                    $"seed {seed}: another order"
                );
                Assert.True(
                    frontEnd
                        .Log.OrderBy(own => own.Key)
                        .Select(own => own.Value)
                        .SequenceEqual(frontEnd.Log.Values.Order()),
                    $"seed {seed}: not in the order of the stamps"
                );
                Assert.True(
                    frontEnd.Taken.All(delivered.Contains),
                    $"seed {seed}: a request of run {frontEnd.Run} is lost"
                );
            }
        }
    }
}
