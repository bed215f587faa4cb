namespace Ordo.FaultInjector.Hostile;

/// <summary>Whose names, paths, leases and sessions a request uses.</summary>
internal enum Subject
{
    Own,
    OwnLarge,
    Victim,
    Abandoned,
    Root,
}

/// <summary>A way to vary a request, which applies to any operation in any protocol.</summary>
internal sealed record Mutation(string Name)
{
    public const int LargeBytes = 1_000_000;

    public static Mutation Plain { get; } = new("plain");

    public static Mutation Abandoned { get; } = new("abandoned") { Subject = Subject.Abandoned };

    public static IReadOnlyList<Mutation> All { get; } =
    [
        Plain,
        Abandoned,
        new("victim") { Subject = Subject.Victim },
        new("root") { Subject = Subject.Root },
        new("large") { Subject = Subject.OwnLarge, DataBytes = LargeBytes },
        new("empty-data") { DataBytes = 0 },
        new("all-fields") { SetsAllFields = true },
        new("fence") { Condition = "fence" },
        new("session") { Condition = "session" },
        new("register") { UsesRegister = true },
        new("register-1000") { UsesRegister = true, Number = 1_000 },
        new("numbers-1000") { Number = 1_000 },
        new("numbers-max") { Number = int.MaxValue },
        new("names-4k") { NameLength = 4_000 },
        new("names-60k") { NameLength = 60_000 },
        Repeat("repeat", 100),
        Repeat("repeat", 1_000),
        Repeat("repeat", 2_048),
        Repeat("repeat", 10_000),
        Repeat("distinct", 1_000) with
        {
            HasDistinctNames = true,
        },
        Repeat("distinct", 2_048) with
        {
            HasDistinctNames = true,
        },
        Repeat("nested", 80) with
        {
            InnerCount = 20,
        },
        Repeat("repeat-large", 1_000) with
        {
            Subject = Subject.OwnLarge,
        },
        new("unknown-16k") { UnknownBytes = 16_000, UnknownDepth = 50 },
        new("unknown-1m") { UnknownBytes = LargeBytes },
        // These just fit the default body limit, the limit on parsed objects, and the largest body limit.
        new("tiny-values-20k") { TinyValueCount = 20_000 },
        new("tiny-values-80k") { TinyValueCount = 80_000 },
        new("tiny-values-690k") { TinyValueCount = 690_000 },
    ];

    public Subject Subject { get; private init; }

    public int DataBytes { get; private init; } = 8_000;

    /// <summary>The length to which names and paths are padded.</summary>
    public int NameLength { get; private init; }

    public bool HasDistinctNames { get; private init; }

    /// <summary>Whether to set the optional fields that a plain request omits.</summary>
    public bool SetsAllFields { get; private init; }

    /// <summary>The field, either fence or session, with which a write gets a condition that it fails.</summary>
    public string? Condition { get; private init; }

    /// <summary>Whether an operation that accepts any sequence gets one with a register.</summary>
    public bool UsesRegister { get; private init; }

    /// <summary>If positive, each JSON list consists of this many empty objects, empty strings or digits.</summary>
    public int TinyValueCount { get; private init; }

    /// <summary>The value of counts and limits.</summary>
    public long? Number { get; private init; }

    /// <summary>The number of elements of a list that is not inside another list.</summary>
    public int Count { get; private init; } = 1;

    public int InnerCount { get; private init; } = 1;

    /// <summary>The total size of the fields that the protocol does not define.</summary>
    public int UnknownBytes { get; private init; }

    /// <summary>How deeply those fields are nested.</summary>
    public int UnknownDepth { get; private init; } = 1;

    private static Mutation Repeat(string name, int count) => new($"{name}-{count}") { Count = count, DataBytes = 1 };
}
