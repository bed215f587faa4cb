using Ordo.Client;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Fills a cluster with one kind of data.</summary>
/// <param name="Unit">What one request adds, in the plural.</param>
/// <param name="AddAsync">Sends the request with the given zero-based number.</param>
internal sealed record FillWorkload(string Unit, int CallerCount, Func<OrdoClient, long, Task> AddAsync)
{
    /// <summary>The name of the sequence, the topic and the tree's root node that the workloads use.</summary>
    public const string ResourceName = "capacity";

    private const int BranchCount = 50;

    private static readonly DateOnly FirstDate = new(2026, 1, 1);

    public static IReadOnlyDictionary<string, FillWorkload> ByName { get; } =
        new Dictionary<string, FillWorkload>
        {
            ["numbers"] = new("document numbers", 256, (client, _) =>
                IssueInvoiceAsync(client.GetSequence(ResourceName))
            )
            {
                Format = new SequenceOptions { Format = "INV-{yyyy}-{id}", Period = NumberPeriod.Year },
            },
            ["periods"] = new("periods with one number", 256, IssueReceiptAsync)
            {
                Format = new SequenceOptions { Format = "{series}-{yyyy}{MM}{dd}-{id}", Period = NumberPeriod.Day },
            },
            ["keys"] = new("keyed IDs", 256, async (client, _) =>
                await client.GetSequence(ResourceName).NextAsync($"{Guid.NewGuid()}")
            ),
            ["small-messages"] = Publish("batches of 1,000 messages of 10 bytes", messageBytes: 10, count: 1000),
            ["large-messages"] = Publish("messages of 500,000 bytes", messageBytes: 500_000, count: 1),
            ["small-nodes"] = CreateNodes("batches of 100 nodes of 10 bytes", dataBytes: 10, count: 100),
            ["large-nodes"] = CreateNodes("nodes of 500,000 bytes", dataBytes: 500_000, count: 1),
        };

    /// <summary>The format of the sequence, or null if the workload needs no register.</summary>
    public SequenceOptions? Format { get; private init; }

    /// <summary>Requests one number with a new key of 36 characters.</summary>
    public static async Task IssueInvoiceAsync(ISequence sequence) =>
        await sequence.NextNumberAsync(FirstDate, $"{Guid.NewGuid()}");

    private static async Task IssueReceiptAsync(OrdoClient client, long number)
    {
        var branch = client.GetSequence(ResourceName).WithSeries($"B{number % BranchCount:00}");
        await branch.NextNumberAsync(FirstDate.AddDays((int)(number / BranchCount)), $"{Guid.NewGuid()}");
    }

    private static FillWorkload Publish(string unit, int messageBytes, int count)
    {
        var batch = Enumerable.Repeat(new NewMessage(new byte[messageBytes]), count).ToList();
        return new(unit, CallerCount: 4, async (client, _) => await client.GetTopic(ResourceName).PublishAsync(batch));
    }

    private static FillWorkload CreateNodes(string unit, int dataBytes, int count)
    {
        var data = new byte[dataBytes];
        return new(unit, CallerCount: 4, (client, number) => client.CommitAsync([.. CreateBatch(number)]));

        IEnumerable<NodeOperation> CreateBatch(long number) =>
            Enumerable.Range(0, count).Select(index => NodeOperation.Create($"/{ResourceName}/{number}-{index}", data));
    }
}
