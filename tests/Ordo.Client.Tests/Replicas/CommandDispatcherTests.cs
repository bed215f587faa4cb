using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client.Tests.Replicas;

/// <summary>Tests that a command means the same to its submitter and to every replica.</summary>
public sealed partial class CommandDispatcherTests
{
    [Fact]
    public void A_command_is_restored_and_applied()
    {
        var dispatcher = CreateDispatcher<Order>();
        var order = new Order(Enumerable.Range(1, 2), ("a", 1), new byte[3].AsMemory(1))
        {
            Tags = { "urgent" },
            Note = "local",
        };

        var copy = dispatcher.DeserializeCommand(dispatcher.SerializeCommand(order));

        var applied = Assert.IsType<Order>(dispatcher.Apply(new Echo<Order>(), copy));
        Assert.Equal([1, 2], applied.Items);
        Assert.Equal(["urgent"], applied.Tags);
    }

    [Fact]
    public void A_command_that_would_change_or_depends_on_the_machine_is_rejected()
    {
        AssertRejected(new Stack<int>([1, 2]), "different value");
        AssertRejected<object>(1, "has type JsonElement");
        AssertRejected(new SortedSet<string>(StringComparer.Ordinal), "culture");
        AssertRejected(new DateTime(2026, 1, 1, 12, 0, 0, DateTimeKind.Local), "local time");
    }

    [Fact]
    public void The_options_of_an_application_also_name_enums_and_reject_unknown_properties()
    {
        var dispatcher = CreateDispatcher<Visit>(JsonSerializerOptions.Default);

        var json = dispatcher.SerializeCommand(new Visit([DayOfWeek.Monday]));

        Assert.Equal("""{"Days":["Monday"]}""", Encoding.UTF8.GetString(json));
        Assert.Throws<JsonException>(() => dispatcher.DeserializeCommand("""{"Days":[],"New":1}"""u8));
    }

    [Fact]
    public void A_generated_contract_must_name_enums()
    {
        var failure = Assert.Throws<ArgumentException>(() => JsonContracts.Validate(NumericJson.Default.Visit, "type"));
        Assert.Matches("DayOfWeek .*UseStringEnumConverter", failure.Message);
        JsonContracts.Validate(NamedJson.Default.Visit, "type");
    }

    private static CommandDispatcher<Echo<T>> CreateDispatcher<T>(JsonSerializerOptions? options = null) =>
        CommandDispatcher<Echo<T>>.Create(JsonContracts.CreateOptions(options ?? new ReplicaOptions().JsonOptions));

    private static void AssertRejected<T>(T command, string reason)
    {
        var failure = Assert.Throws<ArgumentException>(() => CreateDispatcher<T>().SerializeCommand(command));
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    private sealed class Echo<T> : IReplicatedState<T, T>
    {
        public T Apply(T command) => command;
    }

    private sealed record Visit(List<DayOfWeek?> Days);

    private sealed record Order(IEnumerable<int> Items, (string, int) Pair, Memory<byte> Bytes)
    {
        public HashSet<string> Tags { get; } = [];

        [JsonIgnore]
        public string? Note { get; init; }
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
