using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client.Tests.Replicas;

/// <summary>
/// Tests that a checkpoint either restores a state exactly, or fails with an error that names the problematic field.
/// </summary>
public sealed class CheckpointCodecTests
{
    [Fact]
    public void Fields_and_properties_of_every_accessibility_are_restored()
    {
        var state = new DerivedState();
        state.Mutate();
        Assert.NotEqual(new DerivedState().ToString(), state.ToString());
        Assert.Equal(state.ToString(), RoundTripState(state).ToString());
    }

    [Fact]
    public void Scalars_are_restored_exactly()
    {
        object[] values =
        [
            .. new object[] { true, 'x', '\uD83D', "é😀", "cut \uD83D", (byte)1, long.MinValue, ulong.MaxValue },
            .. new object[] { double.NaN, float.NegativeInfinity, 0.1 + 0.2, 1.50m, Int128.MaxValue, (Half)1 },
            .. new object[] { BigInteger.Pow(10, 50), DayOfWeek.Friday, (DayOfWeek)99, Guid.NewGuid() },
            .. new object[] { DateTime.Now, DateTime.UtcNow, DateTime.MaxValue, DateTimeOffset.Now, TimeSpan.MinValue },
            .. new object[]
            {
                DateOnly.MaxValue,
                TimeOnly.MaxValue,
                new Uri("a/b#c", UriKind.Relative),
                new Version(1, 2),
            },
            .. new object[] { (1, "a"), Tuple.Create(1), KeyValuePair.Create(1, 2L), new Point(1, 2) },
        ];
        Assert.Equal(values, RoundTripValue(values));
        Assert.Equal((5, null), RoundTripValue<(int?, Point?)>((5, null)));
        Assert.Equal(new Point(1, 2), RoundTripValue<Point?>(new Point(1, 2)));
        Assert.Equal([1, 2], RoundTripValue(new byte[] { 1, 2 }));
        Assert.Equal("ab", RoundTripValue(new StringBuilder("a").Append('b')).ToString());
        Assert.Equal("{ \"a\": 1 }", RoundTripValue(JsonElement.Parse("{ \"a\": 1 }")).GetRawText());
    }

    [Fact]
    public void Collections_keep_their_type_and_order()
    {
        int[] items = [3, 1, 2];
        IEnumerable<int>[] collections =
        [
            items,
            [.. items],
            [7],
            new List<int>(items),
            new LinkedList<int>(items),
            new Stack<int>(items),
            new Queue<int>(items),
            new HashSet<int>(items),
            new SortedSet<int>(items),
            new ConcurrentStack<int>(items),
            new ConcurrentQueue<int>(items),
            new ReadOnlyCollection<int>(items),
            ImmutableArray.Create(items),
            ImmutableList.Create(items),
            ImmutableStack.Create(items),
            ImmutableQueue.Create(items),
            ImmutableHashSet.Create(items),
            ImmutableSortedSet.Create(items),
        ];
        Assert.All(collections.Zip(RoundTripValue(collections)), pair =>
        {
            Assert.IsType(pair.First.GetType(), pair.Second);
            Assert.Equal(pair.First.ToList(), pair.Second.ToList());
        });
        Assert.Equal(
            6,
            RoundTripValue(
                new[,]
                {
                    { 1, 2, 3 },
                    { 4, 5, 6 },
                }
            )[1, 2]
        );
        Assert.True(RoundTripValue(default(ImmutableArray<int>)).IsDefault);
    }

    [Fact]
    public void A_priority_queue_keeps_the_order_of_equal_priorities()
    {
        var queue = new PriorityQueue<int, int>(Enumerable.Range(0, 50).Select(item => (item, item % 3)));
        queue.Dequeue();
        var restored = RoundTripValue(queue);
        Assert.All(Enumerable.Range(0, 49), _ => Assert.Equal(queue.Dequeue(), restored.Dequeue()));
    }

    [Fact]
    public void Comparers_are_restored()
    {
        var ignoreCase = StringComparer.OrdinalIgnoreCase;
        var source = new Dictionary<string, int>(ignoreCase) { ["a"] = 1, ["b"] = 2 };
        IReadOnlyDictionary<string, int>[] maps =
        [
            source,
            source.AsReadOnly(),
            source.ToImmutableDictionary(ignoreCase),
            source.ToImmutableSortedDictionary(ignoreCase),
            new ConcurrentDictionary<string, int>(source, ignoreCase),
            new OrderedDictionary<string, int>(source, ignoreCase),
            new SortedDictionary<string, int>(source, ignoreCase),
            new SortedList<string, int>(source, ignoreCase),
        ];
        Assert.All(RoundTripValue(maps), map => Assert.Equal(2, map["B"]));
        Assert.Equal([3, 2, 1], RoundTripValue(new SortedSet<int>([1, 2, 3], new SignedComparer(-1))).ToList());
        Assert.Equal(1, RoundTripValue(new Dictionary<(string, int), int> { [("a", 2)] = 1 })[("a", 2)]);
        Assert.Contains(null, RoundTripValue(new HashSet<string?> { "a", null }));
    }

    [Fact]
    public void Derived_types_and_constants_are_restored()
    {
        var restored = RoundTripValue<List<Shape>>([new Circle(2), new LabeledShape<int>(3)]);
        Assert.Equal([new Circle(2), new LabeledShape<int>(3)], restored);
        Assert.Same(Status.Open, RoundTripValue(Status.Open));
    }

    [Fact]
    public void Shared_references_and_long_cycles_are_restored()
    {
        var nodes = Enumerable.Range(0, 20_000).Select(_ => new Node()).ToList();
        foreach (var (node, next) in nodes.Zip([.. nodes.Skip(1), nodes[0]]))
        {
            node.Next = next;
            node.Neighbors.Add(next);
        }

        var restored = RoundTripValue(nodes);
        Assert.Same(restored[0], restored[^1].Next);
        Assert.Contains(restored[501], restored[500].Neighbors);
    }

    [Fact]
    public void Excluded_and_new_fields_get_their_initial_values()
    {
        var restored = RoundTripState(new StateWithCache { Count = 2, Cache = () => 9 });
        Assert.Equal((2, 1), (restored.Count, restored.Cache()));
        Assert.Equal(5, DecodeStateFromJson<StateWithCache>("{}").Count);
    }

    [Theory]
    [InlineData("""{"Other":1}""", "has no field or property Other")]
    [InlineData("""{"Value":1}""", "Value cannot be restored")]
    [InlineData("""{"Value":{"$type":"System.IO.FileStream"}}""", "not allowed")]
    [InlineData("""{"Value":{"$type":"Xunit.FactAttribute, xunit.v3.core"}}""", "unknown")]
    [InlineData("""{"Value":{"$type":"System.Int64[]","$arguments":[100000000],"$items":[]}}""", "length")]
    [InlineData("""{"Value":{"$type":"System.Int64[,]","$arguments":[65536,65536],"$items":[]}}""", "length")]
    public void A_checkpoint_that_does_not_fit_the_type_is_rejected(string json, string reason) =>
        Assert.Contains(
            reason,
            Assert.Throws<NotSupportedException>(() => DecodeStateFromJson<Box<object>>(json)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(100)]
    [InlineData(100_000)]
    public void A_deeply_nested_type_name_is_not_resolved(int depth)
    {
        var name = "System.Int32" + string.Concat(Enumerable.Repeat("[]", depth));
        A_checkpoint_that_does_not_fit_the_type_is_rejected($$$"""{"Value":{"$type":"{{{name}}}"}}""", "unknown");
    }

    [Fact]
    public void Types_that_cannot_be_saved_are_rejected_at_start()
    {
        AssertStateTypeRejected<Box<Action>>("Box<Action>.Value");
        AssertStateTypeRejected<Box<Dictionary<int, List<Func<int>>>>>(".Value", "delegates");
        AssertStateTypeRejected<Box<IReadOnlyList<Box<Random>>>>("Box<Random>.Value");
        AssertStateTypeRejected<Box<Stream>>(".Value", "Stream");
        AssertStateTypeRejected<Box<IServiceProvider>>(".Value");
        AssertStateTypeRejected<Box<Lazy<int>>>(".Value");
        AssertStateTypeRejected<Box<nint>>(".Value");
        AssertStateTypeRejected<Box<InlineBuffer>>(".Value", "inline");
        AssertStateTypeRejected<Box<DerivedList>>(".Value", "derives from a collection");
        AssertStateTypeRejected<Box<IJob>>("Job.Run");
        AssertStateTypeRejected<StateWithLambdaComparer>("StateWithLambdaComparer.Sorted");
    }

    [Fact]
    public void Values_that_cannot_be_saved_are_rejected_before_a_checkpoint()
    {
        object[] values = [Enumerable.Range(1, 3).Where(item => item > 1), new Action(() => { }), Node.Sentinel];
        Assert.All(values, value =>
        {
            var failure = Assert.Throws<NotSupportedException>(() => RoundTripValue<(object, Node?)>((value, null)));
            Assert.Contains(".Value cannot be saved", failure.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Verification_finds_what_comparing_json_would_miss()
    {
        var shared = new List<int>();
        AssertDataLossDetected(
            new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase),
            "has a different comparer"
        );
        AssertDataLossDetected<List<int>[]>([shared, shared], "does not share");
        AssertDataLossDetected(new Stack<int>([1, 2]), "has a different value");
        AssertDataLossDetected<object>(1, "has a different value");
        AssertDataLossDetected<BaseState>(new DerivedState(), "has type BaseState instead of DerivedState");
        AssertDataLossDetected(new GetOnlyState { Items = { 1 } }, "GetOnlyState.Items has 0 items instead of 1");
    }

    [Fact]
    public void Verification_accepts_a_hash_table_in_another_order_and_copies_of_immutable_values()
    {
        var circle = new Circle(1);
        var original = new Dictionary<string, Circle>
        {
            ["a"] = circle,
            ["b"] = circle,
            ["c"] = new(2),
        };
        var copy = new Dictionary<string, Circle>
        {
            ["c"] = new(2),
            ["b"] = new(1),
            ["a"] = new(1),
        };
        Assert.Null(ObjectGraphComparer.FindStateDifference(original, copy));
    }

    [Fact]
    public void A_command_whose_json_loses_data_is_rejected()
    {
        var json = new ReplicaOptions().JsonOptions;
        var failure = Assert.Throws<ArgumentException>(() =>
            CommandDispatcher<NoOpState<GetOnlyState>>.Create(json).SerializeCommand(new GetOnlyState { Items = { 1 } })
        );
        Assert.Contains("GetOnlyState.Items", failure.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() =>
            CommandDispatcher<NoOpState<BaseState>>.Create(json).SerializeCommand<BaseState>(new DerivedState())
        );

        var order = new Order([1, 2], ("a", 1), 5, new byte[] { 1, 2, 3 }.AsMemory(1)) { Note = "local" };
        Assert.NotEmpty(CommandDispatcher<NoOpState<Order>>.Create(json).SerializeCommand(order));
    }

    private static T RoundTripState<T>(T state)
        where T : class, new() =>
        new CheckpointCodec<T>(null).Decode(new CheckpointCodec<T>(null).EncodeVerified(state, [])).State;

    private static T RoundTripValue<T>(T value) => RoundTripState(new Box<T> { Value = value }).Value;

    private static T DecodeStateFromJson<T>(string json)
        where T : class, new() => new CheckpointCodec<T>(null).Decode(Encoding.UTF8.GetBytes($"[]\n[{json}]")).State;

    private static void AssertStateTypeRejected<T>(params string[] parts)
        where T : class, new()
    {
        var failure = Assert.Throws<ArgumentException>(() => new CheckpointCodec<T>(null));
        Assert.All(parts, part => Assert.Contains(part, failure.Message, StringComparison.Ordinal));
    }

    private static void AssertDataLossDetected<T>(T value, string reason)
    {
        var format = new CheckpointCodec<Box<T>>(new PlainJsonSerializer<Box<T>>());
        var failure = Assert.Throws<NotSupportedException>(() =>
            format.EncodeVerified(new Box<T> { Value = value }, [])
        );
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    private sealed class PlainJsonSerializer<T> : IReplicaSerializer<T>
        where T : class
    {
        public byte[] Serialize(T state) => JsonSerializer.SerializeToUtf8Bytes(state);

        public T Deserialize(ReadOnlyMemory<byte> data) => JsonSerializer.Deserialize<T>(data.Span)!;
    }

    private sealed class Box<T>
    {
        public T Value { get; init; } = default!;
    }

    private sealed class NoOpState<TCommand> : IReplicatedState<TCommand, int>
    {
        public int Apply(TCommand command) => 0;
    }

    private class BaseState
    {
        private int _count;

        public virtual void Mutate() => _count += 1;

        public override string ToString() => $"{_count}";
    }

    private sealed class DerivedState : BaseState
    {
        private readonly List<int> _prefilled = [1, 2, 3];
        private readonly Lock _gate = new();
        private int _count;

        public HashSet<int> GetOnly { get; } = [];

        public string? PrivateSetter { get; private set; } = "initial";

        [JsonIgnore]
        public Counter Nested { get; } = new(0);

        public override void Mutate()
        {
            lock (_gate)
            {
                base.Mutate();
                _count += 2;
                _prefilled.Remove(2);
                GetOnly.Add(4);
                PrivateSetter = null;
                Nested.Increment();
            }
        }

        public override string ToString() =>
            $"{base.ToString()} {_count} {string.Join(',', _prefilled)} {GetOnly.Sum()} {PrivateSetter} {Nested}";
    }

    private sealed class Counter(int value)
    {
#pragma warning disable MA0143 // The test needs state that is stored in a primary constructor parameter.
        public void Increment() => value++;
#pragma warning restore MA0143

        public override string ToString() => $"{value}";
    }

    private sealed class GetOnlyState
    {
        public HashSet<int> Items { get; } = [];
    }

    private sealed class StateWithCache
    {
        public int Count { get; init; } = 5;

        [field: NonSerialized]
        public Func<int> Cache { get; init; } = () => 1;
    }

    private sealed class StateWithLambdaComparer
    {
        public SortedSet<int> Sorted { get; } = new(Comparer<int>.Create((x, y) => y - x));
    }

    private sealed class SignedComparer(int sign) : Comparer<int>
    {
        public override int Compare(int x, int y) => sign * x.CompareTo(y);
    }

    private sealed class Node
    {
        public static readonly Node Sentinel = new();

        public Node? Next { get; set; }

        public HashSet<Node> Neighbors { get; } = [];
    }

    private sealed class Status(string name)
    {
        public static Status Open { get; } = new("open");

        public string Name { get; } = name;
    }

    private sealed class DerivedList : List<int>;

    private interface IJob;

    private sealed record Job(Action Run) : IJob;

    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed record LabeledShape<T>(T Label) : Shape;

    private sealed record Order(IReadOnlyList<int> Items, (string, int) Pair, object Extra, Memory<byte> Bytes)
    {
        [JsonIgnore]
        public string? Note { get; init; }
    }

    private readonly record struct Point(int X, int Y);

    [InlineArray(4)]
    private struct InlineBuffer
    {
        private int _first;
    }
}
