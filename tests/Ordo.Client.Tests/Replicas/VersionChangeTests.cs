using System.Collections.Immutable;
using System.Text.Json;

namespace Ordo.Client.Tests.Replicas;

/// <summary>
/// Tests the ordinary changes of a type between two versions of an application, in both directions. Each change either
/// keeps the value, or fails with the member's name and a remedy. The rows that begin with "remedy" apply the remedies.
/// </summary>
public sealed partial class VersionChangeTests
{
    // An expectation is either Kept, or a pattern for the error message.
    private const string? Kept = null;
    private const string WrongType = @"\.Value.* Declare the member";
    private const string UnknownCount = "Count.* Declare";
    private const string OtherComparer = @"\.(Value|Names) .* Use the comparer";

    private static readonly Guid Id = new("6f9619ff-8b86-d011-b42d-00c04fc964ff");
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Unspecified);

    private static readonly Dictionary<string, Change> CommonChanges = new()
    {
        ["add a property"] = Row(new Item { Id = 1 }, new CountedItem { Id = 1 }, Kept, UnknownCount),
        ["add a parameter"] = Row(new Line(1), new CountedLine(1, 5), "Count.* default value", UnknownCount),
        ["remedy: default value"] = Row(new Line(1), new OptionalLine(1), Kept, UnknownCount),
        ["add a computed property"] = Row(new Line(1), new ComputedLine(1)),
        ["compute a stored property"] = Row(new OptionalLine(1), new ComputedLine(1), UnknownCount, Kept),
        ["rename a property"] = Row(new Line(1), new RenamedLine(1), @"\bId\b.* Declare", "Number.* Declare"),
        ["reorder properties"] = Row(new CountedLine(1, 2), new ReorderedLine(2, 1)),
        ["property to field"] = Row(new Item { Id = 1 }, new FieldItem { Id = 1 }),
        ["class to record"] = Row(new Item { Id = 1 }, new Line(1)),
        ["record to struct"] = Row(new Line(1), new StructLine(1)),
        ["move to a base class"] = Row(new CountedLine(1, 2), new CountedItem { Id = 1, Count = 2 }),
        ["rename or move a type"] = Row(new Line(1), new Moved.Entry(1)),
        ["wrap a number"] = Row(1, new Line(1), WrongType, WrongType),
        ["int to long"] = Row(7, 7L),
        ["int to decimal"] = Row(7, 7m),
        ["float to double"] = Row(1e10f, 1e10),
        ["large long to int"] = OneWay(long.MaxValue, 0, WrongType),
        ["negative int to uint"] = OneWay(-1, 0u, WrongType),
        ["fraction to int"] = OneWay(1.5, 1, WrongType),
        ["precise double to float"] = OneWay(Math.PI, 0f, WrongType),
        ["large double to float"] = OneWay(1e300, 0f, WrongType),
        ["large long to double"] = OneWay(long.MaxValue, 0d, WrongType),
        ["precise decimal to double"] = OneWay(1m / 3, 0d, WrongType),
        ["tiny double to decimal"] = OneWay(1e-40, 0m, WrongType),
        ["int to string"] = Row(7, "007", WrongType, WrongType),
        ["int to enum"] = Row(1, Status.Paid, WrongType, WrongType),
        ["bool to enum"] = Row(true, Status.Paid, WrongType, WrongType),
        ["enum to string"] = Row(Status.Paid, "Paid"),
        ["Guid to string"] = Row(Id, Id.ToString()),
        ["add an offset"] = Row(Noon, new DateTimeOffset(Noon, TimeSpan.FromHours(7)), WrongType, WrongType),
        ["add an offset to UTC"] = OneWay(DateTime.UnixEpoch, DateTimeOffset.UnixEpoch, Kept),
        ["make nullable"] = Row(7, (int?)7),
        ["null to int"] = OneWay((int?)null, 0, WrongType),
        ["null to enum"] = OneWay((Status?)null, Status.Open, WrongType),
        ["null item to int"] = OneWay<int?[], int[]>([null], [0], WrongType),
        ["list to array"] = Row<List<int>, int[]>([2, 1], [2, 1]),
        ["list to immutable list"] = Row<List<int>, ImmutableList<int>>([2, 1], [2, 1]),
        ["list to queue"] = Row<List<int>, Queue<int>>([2, 1], new([2, 1])),
        ["duplicates to set"] = OneWay<List<int>, HashSet<int>>([1, 1], [1], WrongType),
        ["item to list"] = Row<Line, List<Line>>(new(1), [new(1)], WrongType, WrongType),
        ["insert an enum member"] = Row(Status.Paid, Inserted.Paid),
        ["insert, nullable"] = Row((Status?)Status.Paid, (Inserted?)Inserted.Paid),
        ["insert, dictionary key"] = Row(MapOf(Status.Paid), MapOf(Inserted.Paid)),
        ["reorder enum members"] = Row(Status.Paid, Reordered.Paid),
        ["remove an enum member"] = OneWay(Inserted.Overdue, Status.Paid, "Value.*'Overdue'. Declare it"),
        ["rename an enum member"] = Row(Status.Paid, Renamed.Settled, "Value.*Paid.* alias", "Value.*Settled.* alias"),
        ["remedy: alias"] = Row(Status.Paid, Aliased.Settled),
        ["separate aliases"] = OneWay(Aliased.Paid, Separated.Paid, "Value.*Paid and Settled.* Rename"),
        ["remedy: rename an alias"] = Row(Aliased.Settled, Renamed.Settled),
        ["unnamed number"] = Row((Status)(-9), (Inserted)(-9)),
        ["name a number"] = OneWay((Status)2, Inserted.Paid, "Value.*Inserted.Paid.* without a name"),
        ["insert a flag"] = Row(Rights.All, MoreRights.Read | MoreRights.Write),
        ["no flags"] = Row(Rights.None, MoreRights.None),
        ["unnamed flag"] = Row(Rights.Write | (Rights)64, MoreRights.Write | (MoreRights)64),
        ["remove a flag"] = OneWay(MoreRights.All, Rights.All, "Value.*'Delete'. Declare it"),
        ["remove a derived type"] = OneWay<IShape, INewShape>(new Square(1), new Circle(1), "Square.* Declare"),
        ["keep a derived type"] = Row<IShape, INewShape>(new Circle(1), new Circle(1)),
        ["class to interface"] = OneWay<Circle, IShape>(new(1), new Circle(1), WrongType),
    };

    private static readonly Dictionary<string, Change> StateChanges = new(CommonChanges)
    {
        ["remedy: NonSerialized"] = OneWay(new CountedLine(1, 2), new RetiredItem { Id = 1 }, Kept),
        ["roll back NonSerialized"] = OneWay(new RetiredItem(), new CountedItem(), "Count.* Run that version"),
        ["remove a NonSerialized property"] = OneWay(new RetiredItem { Id = 1 }, new Item { Id = 1 }, Kept),
        ["hide a property"] = Row(new Item { Id = 1 }, new HidingItem(), "Id.* exactly one", "Id.* exactly one"),
        ["extend a tuple"] = Row((1, 2), (1, 2, 0), WrongType, WrongType),
        ["bytes to string"] = Row(new byte[] { 1 }, "AQ==", WrongType, WrongType),
        ["queue to stack"] = Row(new Queue<int>([1, 2]), new Stack<int>([1, 2]), WrongType, WrongType),
        ["list to sorted set"] = Row<List<int>, SortedSet<int>>([2, 1], [1, 2], WrongType, WrongType),
        ["change a comparer"] = Row(new DefaultSet(), new IgnoreCaseSet(), OtherComparer, OtherComparer),
        ["name the default comparer"] = OneWay(new DefaultSet(), new OrdinalSet { Names = [] }, Kept),
        ["a command replaced the comparer"] = Row(new IgnoreCaseSet { Names = [] }, new IgnoreCaseSet { Names = [] }),
        ["reorder sorted keys"] = OneWay<SortedSet<Status>, SortedSet<Reordered>>(
            [Status.Open, Status.Paid],
            [],
            OtherComparer
        ),
        ["merge the items of a set"] = OneWay<HashSet<Item>, HashSet<Line>>([new(), new()], [], OtherComparer),
        ["merge keys"] = OneWay(MapOf(Separated.Paid, Separated.Settled), MapOf(Aliased.Paid), OtherComparer),
    };

    private static readonly Dictionary<string, Change> CommandChanges = new(CommonChanges)
    {
        ["list to set"] = Row<List<int>, HashSet<int>>([2, 1], [2, 1]),
        ["merge keys"] = OneWay(MapOf(Separated.Paid, Separated.Settled), MapOf(Aliased.Paid), WrongType),
        ["int key to enum"] = Row(MapOf(1), MapOf(Status.Paid), WrongType, WrongType),
        ["omit a default"] = Row(new Line(1), new SparseLine(1, 0)),
        ["rename a derived type"] = Row<IShape, INewShape>(new Dot(), new Point()),
    };

    public static TheoryData<string> StateChangeNames => [.. StateChanges.Keys];

    public static TheoryData<string> CommandChangeNames => [.. CommandChanges.Keys];

    [Theory]
    [MemberData(nameof(StateChangeNames))]
    public void A_changed_state_is_kept_or_rejected(string name) => StateChanges[name](isCommand: false);

    [Theory]
    [MemberData(nameof(CommandChangeNames))]
    public void A_changed_command_is_kept_or_rejected(string name) => CommandChanges[name](isCommand: true);

    [Fact]
    public void A_stored_result_keeps_its_enum_member()
    {
        var saved = new FieldSerializer(typeof(Status), GetType().Assembly).Serialize(Status.Paid);
        Assert.Equal(Inserted.Paid, new FieldSerializer(typeof(Inserted), GetType().Assembly).Deserialize(saved));
    }

    [Fact]
    public void The_options_of_an_application_also_name_enums_and_reject_unknown_properties()
    {
        var dispatcher = CommandDispatcher<Holder<Status>>.Create(JsonSerializerOptions.Default);
        Assert.Equal("""{"Value":"Open"}"""u8, dispatcher.SerializeCommand(new Holder<Status>()));
        Assert.Throws<JsonException>(() => dispatcher.DeserializeCommand("""{"Other":1}"""u8));
    }

    private static Change Row<TOld, TNew>(TOld old, TNew changed, string? upgrade = Kept, string? rollback = Kept) =>
        isCommand =>
        {
            OneWay(old, changed, upgrade)(isCommand);
            OneWay(changed, old, rollback)(isCommand);
        };

    /// <summary>Describes a value that only one of the versions can produce.</summary>
    private static Change OneWay<TOld, TNew>(TOld old, TNew changed, string? error) =>
        isCommand =>
        {
            var (writer, reader) = (ApplicationVersion.With(old), ApplicationVersion.With(changed));
            var data = writer.Write(isCommand);
            if (error is Kept)
            {
                reader.AssertReads(data, isCommand);
                return;
            }

            var errorType = isCommand ? typeof(JsonException) : typeof(NotSupportedException);
            Assert.Matches($"(?i){error}", Assert.Throws(errorType, () => reader.AssertReads(data, isCommand)).Message);

            // A return to the old declaration is a remedy for every change.
            writer.AssertReads(data, isCommand);
        };

    private static Dictionary<T, int> MapOf<T>(params T[] keys)
        where T : notnull => keys.ToDictionary(key => key, _ => 1);

    private delegate void Change(bool isCommand);
}
