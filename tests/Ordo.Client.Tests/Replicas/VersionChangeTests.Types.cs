using System.Text.Json.Serialization;

namespace Ordo.Client.Tests.Replicas;

public sealed partial class VersionChangeTests
{
    private enum Status
    {
        Open,
        Paid,
    }

    private enum Inserted
    {
        Open,
        Overdue,
        Paid,
    }

    private enum Reordered
    {
        Paid,
        Open,
    }

    private enum Renamed
    {
        Open,
        Settled,
    }

    private enum Aliased
    {
        Open,
        Settled,
        Paid = Settled,
    }

    private enum Separated
    {
        Open,
        Settled,
        Paid,
    }

    [Flags]
    private enum Rights
    {
        None = 0,
        Read = 1,
        Write = 2,
        All = Read | Write,
    }

    [Flags]
    private enum MoreRights : ulong
    {
        None = 0,
        Read = 1,
        Delete = 2,
        Write = 1UL << 63,
        All = Read | Delete | Write,
    }

    private class Item
    {
        public int Id { get; init; }
    }

    private sealed class CountedItem : Item
    {
        public int Count { get; init; } = 5;
    }

    private sealed class RetiredItem : Item
    {
        [field: NonSerialized]
        public int Count { get; init; }
    }

    private sealed class HidingItem : Item
    {
        public new int Id { get; init; }
    }

    private sealed class FieldItem
    {
        public int Id;
    }

    private sealed record Line(int Id);

    private sealed record CountedLine(int Id, int Count);

    private sealed record OptionalLine(int Id, int Count = 5, Status? Status = Status.Paid, Guid Key = default);

    private sealed record SparseLine(
        int Id,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count
    );

    private sealed record ComputedLine(int Id)
    {
        public int Count => Id;
    }

    private sealed record RenamedLine(int Number);

    private sealed record ReorderedLine(int Count, int Id);

    private readonly record struct StructLine(int Id);

    private static class Moved
    {
        public sealed record Entry(int Id);
    }

    private sealed class DefaultSet
    {
        public HashSet<string> Names { get; init; } = [];
    }

    private sealed class OrdinalSet
    {
        public HashSet<string> Names { get; init; } = new(StringComparer.Ordinal);
    }

    private sealed class IgnoreCaseSet
    {
        public HashSet<string> Names { get; init; } = new(StringComparer.OrdinalIgnoreCase);
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    [JsonDerivedType(typeof(Dot), "dot")]
    private interface IShape;

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Point), "dot")]
    private interface INewShape;

    private sealed record Circle(int Size) : IShape, INewShape;

    private sealed record Square(int Size) : IShape;

    private sealed record Dot : IShape;

    private sealed record Point : INewShape;
}
