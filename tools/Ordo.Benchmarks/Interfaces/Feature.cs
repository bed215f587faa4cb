namespace Ordo.Benchmarks.Interfaces;

/// <summary>What a feature's size counts.</summary>
internal enum SizeUnit
{
    None,

    /// <summary>The length of a key, of a message or of a node's data.</summary>
    Bytes,

    /// <summary>The stored items that one call processes.</summary>
    Items,

    /// <summary>The document numbers in the cluster. The call processes the cluster's whole state.</summary>
    Cluster,
}

/// <summary>The work of one call, which is the same for every interface.</summary>
/// <param name="IsCorrect">Checks the results of all calls in a slice, given the size.</param>
internal sealed record Feature(string Name, SizeUnit Unit, int UsualSize, Func<long[], int, bool> IsCorrect)
{
    public const int LargeScale = 10;
    public const int ItemCount = 1000;
    public const int NumberCount = 5000;
    public const int PayloadBytes = 100;
    public const int NumbersPerVoid = 100;
    public const int ConsolePageSize = 50;

    private const int KeyBytes = 20;

    /// <summary>All features, in the order of measurement. Those that add data or audit records come last.</summary>
    /// <remarks>Each comment says what a call returns.</remarks>
    public static IReadOnlyList<Feature> All { get; } =
    [
        // The length of the file, which the benchmark then verifies.
        new("backups", SizeUnit.Cluster, NumberCount, ArePositive),
        // The number of restored sequences.
        new("restores", SizeUnit.Cluster, NumberCount, ArePositive),
        // The number of voids in the report.
        new("reports", SizeUnit.Items, NumberCount, (results, size) => AreAll(results, size / NumbersPerVoid)),
        // The number of compared entries, if there is no difference.
        new("checks", SizeUnit.Items, NumberCount, AreAll),
        // The number of entries, sequences, children or descendants.
        new("exports", SizeUnit.Items, NumberCount, AreAll),
        new("listings", SizeUnit.Items, ItemCount, AreAll),
        new("tree-children", SizeUnit.Items, ItemCount, AreAll),
        new("tree-descendants", SizeUnit.Items, ItemCount, AreAll),
        // The number of rows on the first page of a view in the console.
        new("sequences-view", SizeUnit.Items, ItemCount, AreFullPages),
        new("register-view", SizeUnit.Items, NumberCount, AreFullPages),
        new("tree-view", SizeUnit.Items, ItemCount, AreFullPages),
        // The offset of the last message, after a new consumer has received as many messages as the topic has.
        new("consuming", SizeUnit.Items, ItemCount, AreAll),
        // The ID, or the offset.
        new("ids", SizeUnit.None, 0, AreConsecutive),
        new("keys", SizeUnit.Bytes, KeyBytes, AreConsecutive),
        new("numbers", SizeUnit.Bytes, KeyBytes, AreConsecutive),
        new("publishing", SizeUnit.Bytes, PayloadBytes, AreConsecutive),
        // The fencing token of the caller's own lock, which the call acquires and releases.
        new("locks", SizeUnit.None, 0, ArePositive),
        // The length of the node's data.
        new("tree-reads", SizeUnit.Bytes, PayloadBytes, AreAll),
        // The new version of the node.
        new("tree-writes", SizeUnit.Bytes, PayloadBytes, AreConsecutive),
        // The new version of the caller's own node.
        new("tree-own-writes", SizeUnit.Bytes, PayloadBytes, AreConsecutiveForEachCaller),
    ];

    /// <summary>The callers and sizes. The heaviest load comes first, because it also serves as the warm-up.</summary>
    public IEnumerable<Load> Loads =>
        Unit switch
        {
            SizeUnit.None => [new(this, 64, 1), new(this, 1, 1)],
            SizeUnit.Bytes => [new(this, 64, 1), new(this, 64, LargeScale), new(this, 1, 1)],
            SizeUnit.Items => [new(this, 8, 1), new(this, 1, 1), new(this, 1, LargeScale)],
            _ => [new(this, 1, 1), new(this, 1, LargeScale)],
        };

    private static bool AreAll(long[] results, int expected) => results.All(result => result == expected);

    private static bool AreFullPages(long[] results, int size) => AreAll(results, ConsolePageSize);

    private static bool ArePositive(long[] results, int size) => results.All(result => result > 0);

    private static bool AreConsecutive(long[] results, int size) =>
        results.Order().Index().All(result => result.Item == result.Index + 1);

    /// <remarks>The results of one caller are adjacent, and in the order of its calls.</remarks>
    private static bool AreConsecutiveForEachCaller(long[] results, int size) =>
        results.Zip(results.Prepend(0), (result, previous) => result == 1 || result == previous + 1).All(isOk => isOk);
}

/// <summary>A feature with a number of callers, and with a multiple of its usual size.</summary>
internal sealed record Load(Feature Feature, int Callers, int Scale)
{
    public int Size => Feature.UsualSize * Scale;
}
