using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client.Tests.Replicas;

/// <summary>Tests that checkpoints and commands mean the same in every process.</summary>
public sealed partial class MachineIndependenceTests
{
    private static readonly DateTime LocalNoon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Local);

    [Fact]
    public void Comparers_that_depend_on_the_culture_are_rejected()
    {
        object[] values =
        [
            new SortedSet<string>(),
            new SortedSet<object>(),
            new SortedSet<(int, (string, int)?)>(),
            new SortedList<Tuple<string>, int>(),
            new SortedDictionary<string, int>(Comparer<string>.Default),
            new PriorityQueue<int, string>(),
            ImmutableSortedSet<string>.Empty,
            ImmutableSortedDictionary<string, int>.Empty,
            new HashSet<string>(StringComparer.CurrentCultureIgnoreCase),
            new SortedSet<string>(StringComparer.InvariantCulture),
            StringComparer.InvariantCultureIgnoreCase,
        ];
        Assert.All(values, value =>
        {
            var failure = Assert.Throws<NotSupportedException>(() =>
                ApplicationVersion.With(value).Write(isCommand: false)
            );
            Assert.Matches(@"\.Value .*culture.*StringComparer\.Ordinal", failure.Message);
        });
    }

    [Fact]
    public void Other_comparers_are_accepted()
    {
        var version = ApplicationVersion.With<object[]>([
            new SortedSet<string>(StringComparer.Ordinal) { "A-11", "A1-1" },
            new SortedSet<(string, int)>(new OrdinalPairComparer()) { ("a", 1), ("B", 1) },
            new SortedDictionary<(int, char), string>(),
            new PriorityQueue<string, int>(),
        ]);
        version.AssertReads(version.Write(isCommand: false), isCommand: false);
    }

    [Fact]
    public void An_initial_comparer_is_rejected_at_start_with_any_serializer()
    {
        Assert.All([null, new NamesSerializer()], (NamesSerializer? serializer) =>
        {
            var failure = Assert.Throws<ArgumentException>(() => new CheckpointCodec<Names>(serializer));
            Assert.Matches("Names.Sorted .*culture", failure.Message);
        });
    }

    [Fact]
    public void The_comparer_of_a_nested_class_is_checked_before_the_state_contains_an_instance()
    {
        var failure = Assert.Throws<ArgumentException>(() =>
            new CheckpointCodec<Holder<Dictionary<int, Names>>>(serializer: null)
        );
        Assert.Matches("Names.Sorted .*culture", failure.Message);

        _ = new CheckpointCodec<Holder<Dictionary<int, OrdinalNames>>>(serializer: null);
    }

    [Fact]
    public void A_command_that_sorts_strings_is_rejected_at_start()
    {
        var failure = Assert.Throws<ArgumentException>(() =>
            CommandDispatcher<Holder<List<Names>>>.Create(new ReplicaOptions().JsonOptions)
        );
        Assert.Matches("Names.Sorted .*culture.* Use a List", failure.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_data_contains_neither_local_formats_nor_the_time_zone(bool isCommand)
    {
        var times = new[] { DateTime.MinValue, DateTime.MaxValue, DateTime.UnixEpoch, LocalNoon };
        var version = ApplicationVersion.With(
            (-1.5, (DayOfWeek)(-1), DateTimeOffset.MaxValue, times.ToDictionary(time => time))
        );
        var data = version.Write(isCommand);
        Assert.Contains("\"2026-01-01T12:00:00 Local\"", Encoding.UTF8.GetString(data), StringComparison.Ordinal);

        var original = CultureInfo.CurrentCulture;
        var unusual = (CultureInfo)original.Clone();
        unusual.NumberFormat.NegativeSign = "~";
        unusual.NumberFormat.NumberDecimalSeparator = ",";
        unusual.DateTimeFormat.TimeSeparator = ".";
        CultureInfo.CurrentCulture = unusual;
        try
        {
            Assert.Equal(data, version.Write(isCommand));
            version.AssertReads(data, isCommand);
        }
        finally
        {
            CultureInfo.CurrentCulture = original;
        }
    }

    [Fact]
    public void A_generated_contract_must_name_enums_and_omits_the_time_zone()
    {
        var failure = Assert.Throws<ArgumentException>(() => JsonContracts.Prepare(NumericJson.Default.Visit, "type"));
        Assert.Matches("Visit.Days .*UseStringEnumConverter", failure.Message);

        var contract = JsonContracts.Prepare(NamedJson.Default.Visit, "type");
        Assert.Equal(
            """{"Days":["Monday"],"Time":"2026-01-01T12:00:00 Local"}""",
            JsonSerializer.Serialize(new Visit([DayOfWeek.Monday], LocalNoon), contract)
        );
    }

    private sealed record Visit(List<DayOfWeek?> Days, DateTime? Time);

    private sealed class Names
    {
        public SortedSet<string> Sorted { get; init; } = [];
    }

    private abstract class OrdinalNames
    {
        public SortedSet<string> Sorted { get; } = new(StringComparer.Ordinal);
    }

    private sealed class CustomerNames : OrdinalNames;

    private sealed class NamesSerializer : IReplicaSerializer<Names>
    {
        public byte[] Serialize(Names state) => JsonSerializer.SerializeToUtf8Bytes(state);

        public Names Deserialize(ReadOnlyMemory<byte> data) => JsonSerializer.Deserialize<Names>(data.Span)!;
    }

    private sealed class OrdinalPairComparer : IComparer<(string, int)>
    {
        public int Compare((string, int) x, (string, int) y) => string.CompareOrdinal(x.Item1, y.Item1);
    }

    [JsonSourceGenerationOptions(IncludeFields = true, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
    [JsonSerializable(typeof(Visit))]
    private sealed partial class NumericJson : JsonSerializerContext;

    [JsonSourceGenerationOptions(
        IncludeFields = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        UseStringEnumConverter = true
    )]
    [JsonSerializable(typeof(Visit))]
    private sealed partial class NamedJson : JsonSerializerContext;
}
