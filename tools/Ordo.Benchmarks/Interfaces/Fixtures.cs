using System.Text;
using Ordo.Benchmarks.Comparison;
using Ordo.Client;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Interfaces;

/// <summary>Creates what the calls of a slice need, and cleans up after them. None of this is timed.</summary>
internal class Fixtures
{
    public const string Date = "2026-12-31";
    public const string Period = "2026";

    protected const int NameLength = 16;

    private readonly HashSet<string> _loadedNames = [];
    private int _sliceCount;

    /// <summary>Returns the name that the slice uses. By default, the name is new, and nothing is created.</summary>
    public virtual Task<string> PrepareAsync(Load load) => Task.FromResult($"{load.Feature.Name}-{++_sliceCount}");

    public virtual Task FinishAsync(Load load, string name) => Task.CompletedTask;

    protected static Task ForEachAsync(int count, Func<int, Task> action) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 256 }, async (index, _) =>
            await action(index)
        );

    /// <summary>Loads data that all slices of a size share, unless it exists already. Returns its name.</summary>
    protected async Task<string> LoadOnceAsync(string kind, int size, Func<string, int, Task> load)
    {
        var name = $"{size}-{kind}";
        if (_loadedNames.Add(name))
        {
            await load(name, size);
        }

        return name;
    }
}

/// <summary>Creates the nodes, in Ordo or in ZooKeeper.</summary>
internal class TreeFixtures(Inputs inputs, Func<string, byte[], Task> createNode) : Fixtures
{
    public static TreeFixtures ForZooKeeper(Inputs inputs, ZkConnection session) =>
        new(inputs, async (path, data) => (await session.SendAsync(ZkRequest.Create(path, data))).EnsureSuccess());

    public override async Task<string> PrepareAsync(Load load)
    {
        if (load.Feature.Name is "tree-children" or "tree-descendants" or "tree-view")
        {
            return await LoadOnceAsync("tree", load.Size, LoadTreeAsync);
        }

        var name = await base.PrepareAsync(load);
        if (load.Feature.Name is "tree-reads" or "tree-writes")
        {
            await createNode($"/{name}", Encoding.ASCII.GetBytes(inputs.GetText(0, load.Size)));
        }
        else if (load.Feature.Name == "tree-own-writes")
        {
            await createNode($"/{name}", []);
            await ForEachAsync(load.Callers, caller => createNode($"/{name}/{caller}", []));
        }

        return name;
    }

    private async Task LoadTreeAsync(string name, int size)
    {
        await createNode($"/{name}", []);
        await ForEachAsync(size, index => createNode($"/{name}/{inputs.GetText(index, NameLength)}", []));
    }
}

/// <summary>Creates the sequences, topics, nodes and files of a cluster.</summary>
internal sealed class OrdoFixtures(BenchCluster cluster)
    : TreeFixtures(cluster.Inputs, (path, data) => cluster.Admin.GetNode(path).CreateAsync(data))
{
    private static readonly SequenceOptions Invoices = new()
    {
        Format = "INV-{yyyy}-{id:000000}",
        Period = NumberPeriod.Year,
    };

    public override async Task<string> PrepareAsync(Load load)
    {
        switch (load.Feature.Name)
        {
            case "exports" or "reports" or "checks" or "register-view":
                return await LoadOnceAsync("register", load.Size, LoadRegisterAsync);
            case "listings" or "sequences-view":
                return await LoadOnceAsync("sequences", load.Size, LoadSequencesAsync);
            case "consuming":
                return await LoadOnceAsync("topic", load.Size, LoadTopicAsync);
            case "backups" or "restores":
                await LoadOnceAsync("register", load.Size, LoadRegisterAsync);
                break;
        }

        var name = await base.PrepareAsync(load);
        await (
            load.Feature.Name switch
            {
                "ids" or "keys" => cluster.Admin.GetSequence(name).CreateAsync(),
                "numbers" => cluster.Admin.GetSequence(name).CreateAsync(Invoices),
                "publishing" => cluster.Admin.GetTopic(name).CreateAsync(),
                "restores" => cluster.RunCliAsync($"backup {name}"),
                _ => Task.CompletedTask,
            }
        );
        return name;
    }

    public override async Task FinishAsync(Load load, string name)
    {
        if (load.Feature.Name == "backups")
        {
            await cluster.RunCliAsync($"backup verify {name}");
        }
        else if (load.Feature.Name == "consuming")
        {
            var topic = cluster.Admin.GetTopic(name);
            var consumers = await topic.ListConsumersAsync().ToListAsync();
            await ForEachAsync(consumers.Count, index => topic.GetConsumer(consumers[index].Name).DeleteAsync());
        }
    }

    /// <summary>Issues numbers, voids some of them, and writes the others to a file that has the same name.</summary>
    private async Task LoadRegisterAsync(string name, int size)
    {
        var sequence = cluster.Admin.GetSequence(name);
        await sequence.CreateAsync(Invoices);
        var used = new string?[size];
        await ForEachAsync(size, async index =>
        {
            var issued = await sequence.NextNumberAsync(
                Workload.DocumentDate,
                cluster.Inputs.GetText(index, NameLength)
            );
            if (index % Feature.NumbersPerVoid == 0)
            {
                await sequence.VoidNumberAsync(issued.Number, "The order was canceled.");
            }
            else
            {
                used[index] = issued.Number;
            }
        });
        await File.WriteAllLinesAsync(cluster.GetFile(name), used.OfType<string>());
    }

    private Task LoadSequencesAsync(string prefix, int size) =>
        ForEachAsync(size, index =>
            cluster.Admin.GetSequence($"{prefix}.{cluster.Inputs.GetText(index, NameLength)}").CreateAsync()
        );

    private Task LoadTopicAsync(string name, int size) =>
        ForEachAsync(size, async index =>
            await cluster.Admin.GetTopic(name).PublishAsync(cluster.Inputs.GetText(index, Feature.PayloadBytes))
        );
}
