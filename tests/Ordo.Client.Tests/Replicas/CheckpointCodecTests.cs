using System.Collections.Concurrent;
using System.Collections.Immutable;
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
    private static readonly JsonSerializerOptions Json = JsonContracts.CreateOptions(new ReplicaOptions().JsonOptions);

    [Fact]
    public void An_ordinary_class_is_restored()
    {
        var state = new Shop();
        state.Sell("Tea");

        var restored = RoundTrip(state);

        Assert.Equal(("Tea", 1, 1), (restored.LastProduct, restored.Counts["TEA"], restored.SaleCount));
        Assert.Equal([1, 3], restored.Shelves);
        Assert.Equal([2], restored.OpenTills);
        Assert.Same(StringComparer.Ordinal, restored.Products.Comparer);
        Assert.Null(restored.Cache);
    }

    [Fact]
    public void Common_values_and_collections_pass_verification()
    {
        RoundTrip((double.NaN, 1.50m, Guid.Empty, DateTime.UnixEpoch, DateTimeOffset.MaxValue, (DayOfWeek)99));
        RoundTrip((new Uri("a/b#c", UriKind.Relative), JsonElement.Parse("{ \"a\": 1 }"), "ab"u8.ToArray()).ToTuple());
        RoundTrip((new Queue<int>([2, 1]), new SortedSet<int>([2, 1]), ImmutableArray.Create(1)).ToTuple());
        RoundTrip(new ConcurrentDictionary<string, int>(Enumerable.Range(0, 99).ToDictionary(item => $"{item}")));
        RoundTrip(new HashSet<string?>(StringComparer.Ordinal) { "a", null });
        RoundTrip<IReadOnlyList<int>[]>([
            [],
            [],
            [1],
            [1, 2],
            new int[1],
        ]);
    }

    [Fact]
    public void A_state_that_json_does_not_restore_is_reported()
    {
        var shared = new List<int>();
        var ignoreCase = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);
        var counter = new PrivateCounter();
        counter.Increment();

        AssertReported(counter, "PrivateCounter._count has a different value.*JsonInclude");
        AssertReported(ignoreCase, "Value has a different comparer");
        AssertReported<List<int>[]>([shared, shared], "Value does not share");
        AssertReported(new Stack<int>([1, 2]), "Value has a different value");
        AssertReported(new PriorityQueue<int, int>([(1, 1)]), "cannot be read");
        Assert.Matches(
            "has 0 items instead of 1",
            ObjectGraphComparer.FindStateDifference(
                new PriorityQueue<int, int>([(1, 1)]),
                new PriorityQueue<int, int>()
            )
        );
        AssertReported("cut \uD83D", "Value has a different value");
        AssertReported<object>(1, "Value has type JsonElement instead of Int32");
        AssertReported<Shape>(new Circle(1), "Value has type Shape instead of Circle.*JsonDerivedType");
        AssertReported<ICollection<int>>(new HashSet<int>(), "Value has type List");
        AssertReported(new LabeledList { Label = "a" }, "LabeledList.Label is null");
        Assert.NotNull(ObjectGraphComparer.FindStateDifference(default(InlineBuffer), default(InlineBuffer)));
        Assert.NotNull(
            ObjectGraphComparer.FindStateDifference(ignoreCase.AsReadOnly(), ignoreCase.ToDictionary().AsReadOnly())
        );
    }

    [Fact]
    public void A_state_that_depends_on_the_machine_is_reported()
    {
        AssertReported(new DateTime(2026, 1, 1, 12, 0, 0, DateTimeKind.Local), "Value is a local time");
        AssertReported(new SortedSet<string>(), "Value .*culture");
        AssertReported(new SortedSet<(int, (string, int)?)>(), "Value .*culture");
        AssertReported(ImmutableSortedDictionary<string, int>.Empty, "Value .*culture");
    }

    [Fact]
    public void A_problem_of_the_initial_state_is_reported_at_start()
    {
        var failure = Assert.Throws<ArgumentException>(() => new CheckpointCodec<Names>(serializer: null, Json));
        Assert.Matches("Names.All .*culture", failure.Message);
    }

    [Fact]
    public void Enums_are_saved_by_name()
    {
        var data = CreateCodec<DayOfWeek>().EncodeVerifiedState(new() { Value = DayOfWeek.Friday });
        Assert.Equal("""{"value":"Friday"}""", Encoding.UTF8.GetString(data));
    }

    [Fact]
    public void A_new_member_gets_its_initial_value() =>
        Assert.Equal([1, 2, 3], Decode<Shop>("""{"value":{}}""").Shelves);

    [Fact]
    public void A_checkpoint_that_does_not_fit_the_type_is_rejected()
    {
        Assert.Throws<NotSupportedException>(() => Decode<int>("""{"removed":1}"""));
        Assert.Throws<NotSupportedException>(() => Decode<DayOfWeek>("""{"value":"Removed"}"""));
        Assert.Throws<NotSupportedException>(() => Decode<Circle>("""{"value":{}}"""));
        Assert.Throws<NotSupportedException>(() => Decode<Shop>("""{"value":{"saleCount":1}}"""));
        Assert.Throws<NotSupportedException>(() => Decode<Shop>("""{"value":{"counts":{"a":1,"A":2}}}"""));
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

    private static CheckpointCodec<Box<T>> CreateCodec<T>() => new(serializer: null, Json);

    private static T RoundTrip<T>(T value)
    {
        var codec = CreateCodec<T>();
        return codec.Decode(codec.EncodeVerified(new Box<T> { Value = value }, [])).State.Value;
    }

    private static T Decode<T>(string json) =>
        CreateCodec<T>().Decode(Encoding.UTF8.GetBytes($"[]\n{json}")).State.Value;

    private static void AssertReported<T>(T value, string pattern) =>
        Assert.Matches(pattern, Assert.Throws<NotSupportedException>(() => RoundTrip(value)).Message);

    private sealed class Box<T>
    {
        public T Value { get; init; } = default!;
    }

    private sealed class Shop
    {
        [JsonInclude]
        private readonly List<string> _sales = [];

        public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);

        public SortedSet<string> Products { get; } = new(StringComparer.Ordinal);

        public List<int> Shelves { get; } = [1, 2, 3];

        public HashSet<int> OpenTills { get; } = [1, 2];

        public string? LastProduct { get; private set; }

        public int SaleCount => _sales.Count;

        [JsonIgnore]
        public string? Cache { get; private set; }

        public void Sell(string product)
        {
            _sales.Add(product);
            Counts[product] = 1;
            Products.Add(product);
            Shelves.Remove(2);
            OpenTills.Remove(1);
            LastProduct = product;
            Cache = product;
        }
    }

    private sealed class PrivateCounter
    {
        private int _count;

        public int Increment() => ++_count;
    }

    private sealed class Names
    {
        public HashSet<string> All { get; } = new(StringComparer.InvariantCulture);
    }

    private sealed class LabeledList : List<int>
    {
        public string? Label { get; init; }
    }

    private record Shape;

    private sealed record Circle(int Radius) : Shape;

    [InlineArray(4)]
    private struct InlineBuffer
    {
        private int _first;
    }
}
