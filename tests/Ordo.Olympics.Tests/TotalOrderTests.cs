using Ordo.Olympics.Core;
using Ordo.Primitives;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Tests;

/// <summary>Front-ends that take requests, over channels of any speed, while some of them die.</summary>
public sealed class TotalOrderTests
{
    [Fact]
    public void All_have_the_same_order_whoever_dies_at_whatever_message()
    {
        foreach (var seed in TestSeed.Range(0, TestRun.Rounds(defaultTier: 500, higherTiers: 3000)))
        {
            new World(seed).Run();
        }
    }

    private sealed class World
    {
        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly int _count;
        private readonly List<TotalOrder> _machines = [];
        private readonly List<List<LamportTimestamp>> _orders = [];
        private readonly List<LamportTimestamp> _taken = [];
        private readonly Dictionary<(int From, int To), Queue<OrderMessage?>> _channels = [];
        private readonly HashSet<int> _dead = [];

        public World(ulong seed)
        {
            (_seed, _random) = (seed, new SeededRandom(seed));
            _count = 2 + _random.Below(4);
            for (var pid = 0; pid < _count; pid++)
            {
                _machines.Add(new TotalOrder([.. Enumerable.Range(0, _count)], pid));
                _orders.Add([]);
                for (var other = 0; other < _count; other++)
                {
                    _channels[(pid, other)] = [];
                }
            }
        }

        private IEnumerable<int> Living => Enumerable.Range(0, _count).Where(pid => !_dead.Contains(pid));

        public void Run()
        {
            for (var step = 0; step < 300; step++)
            {
                switch (_random.Below(20))
                {
                    case < 6:
                        var pid = Any(Living);
                        var count = 1 + _random.Below(3);
                        var stamp = _machines[pid].Submit(count);
                        _taken.AddRange(
                            Enumerable.Range(0, count).Select(next => stamp with { Time = stamp.Time + next })
                        );
                        Take(pid);
                        break;
                    case 6 when _dead.Count < _count - 1 && _random.Chance(0.15):
                        Kill(Any(Living));
                        break;
                    default:
                        Move(Any(Enumerable.Range(0, _count)), Any(Living));
                        break;
                }
            }

            while (_channels.Any(channel => channel.Value.Count > 0 && !_dead.Contains(channel.Key.To)))
            {
                foreach (var (from, to) in _channels.Keys)
                {
                    Move(from, to);
                }
            }

            Check();
        }

        /// <summary>
        /// A front-end ends: of what it has sent each other one gets some beginning, and then sees the channel end.
        /// </summary>
        private void Kill(int pid)
        {
            _dead.Add(pid);
            foreach (var other in Living)
            {
                var channel = _channels[(pid, other)];
                var arrives = channel.Take(_random.Below(channel.Count + 1)).ToList();
                channel.Clear();
                arrives.ForEach(channel.Enqueue);
                channel.Enqueue(null);
            }
        }

        private void Move(int from, int to)
        {
            if (from == to || _dead.Contains(to) || !_channels[(from, to)].TryDequeue(out var message))
            {
                return;
            }

            if (message is null)
            {
                _machines[to].OnMemberFailed(from);
            }
            else
            {
                _machines[to].Receive(from, message);
            }

            Take(to);
        }

        private void Take(int pid)
        {
            var machine = _machines[pid];
            _orders[pid].AddRange(machine.Delivered);
            machine.Delivered.Clear();
            foreach (var other in Living.Where(other => other != pid))
            {
                machine.Outbox.ForEach(_channels[(pid, other)].Enqueue);
            }

            machine.Outbox.Clear();
        }

        private void Check()
        {
            var longest = _orders[Living.First()];
            Assert.True(longest.SequenceEqual(longest.Order()), $"seed {_seed}: not in the order of the stamps");
            foreach (var pid in Enumerable.Range(0, _count))
            {
                Assert.True(
                    longest.Take(_orders[pid].Count).SequenceEqual(_orders[pid]),
                    $"seed {_seed}: {pid} has another order"
                );
                Assert.True(
                    _dead.Contains(pid) || _orders[pid].Count == longest.Count,
                    $"seed {_seed}: {pid} lacks some"
                );
            }

            Assert.True(
                _taken.Where(stamp => !_dead.Contains(stamp.Sender)).All(longest.Contains),
                $"seed {_seed}: a request of the living is lost"
            );
        }

        private int Any(IEnumerable<int> of) => of.ElementAt(_random.Below(of.Count()));
    }
}
