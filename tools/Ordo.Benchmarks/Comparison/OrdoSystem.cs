using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.Server.Options;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three members of Ordo with their default settings.</summary>
/// <remarks>The members initialize their own directories, so their build may use other file formats.</remarks>
/// <param name="executable">The build that the members run, or null for this program.</param>
internal sealed class OrdoSystem(string name, string? executable, bool usesEtcd = false) : ComparedSystem(name)
{
    /// <summary>.NET sets this limit by itself in a container. Ordo derives its memory quota from it.</summary>
    private const long HeapBytes = ((long)MemoryMebibytes << 20) * 3 / 4;

    private string[] _endpoints = [];

    public override bool Supports(Operation operation) => true;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        var etcd = usesEtcd ? Own(EtcdSystem.StartServers(directory)) : null;
        var cluster = ClusterFile.Create(ClusterSize, ClusterPorts.FindFreeBasePort(ClusterSize));
        cluster.Save(Path.Combine(directory, ClusterFile.FileName), etcd?.CommaSeparatedClientEndpoints);
        var environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:x}" };
        foreach (var member in cluster.Members)
        {
            string[] arguments = ["serve", "--member", $"{member.Id}"];
            Own(TestChildProcess.Start(directory, executable ?? Environment.ProcessPath!, arguments, environment));
        }

        _endpoints = [.. cluster.Members.Select(member => $"{member.Address}:{member.ApiPort}")];
        await CreateClient().Admin.InitializeClusterAsync(cancellationToken: stop);
        return await ReportHeader.GetOrdoVersionAsync(executable);
    }

    public override async Task<Execute> ConnectAsync(Workload workload, CancellationToken stop)
    {
        var client = CreateClient();
        await client.GetSequence("connect").NextAsync(stop);
        var sequence = client.GetSequence("ids");
        var sequences = IdsBySequence
            .GetNames(workload.Sequences)
            .ToDictionary(key => key, key => client.GetSequence(key));
        var topic = client.GetTopic("messages");
        if (workload.Operation == Operation.DocumentNumber)
        {
            var invoices = new SequenceOptions { Format = "INV-{yyyy}-{id:00000}", Period = NumberPeriod.Year };
            await sequence.CreateAsync(invoices, stop);
        }

        return workload.Operation switch
        {
            Operation.PlainId when workload.Sequences > 1 => async key =>
                await sequences[key].NextAsync(CancellationToken.None),
            Operation.PlainId => async _ => await sequence.NextAsync(CancellationToken.None),
            Operation.DocumentNumber => async key =>
                (
                    await sequence.NextNumberAsync(Workload.DocumentDate, key, reference: null, CancellationToken.None)
                ).Id,
            Operation.KeyedId => async key => await sequence.NextAsync(key, CancellationToken.None),
            Operation.Publish => async _ =>
                await topic.PublishAsync(CreateMessage(), cancellationToken: CancellationToken.None),
            _ => LockAsync,
        };

        async ValueTask<long?> LockAsync(string lockName)
        {
            await using var held = await client.GetLock(lockName).AcquireAsync(CancellationToken.None);
            return null;
        }
    }

    private OrdoClient CreateClient() =>
        Own(new OrdoClient(new OrdoClientOptions { Endpoints = [.. _endpoints], Timeout = RequestTimeout }));
}
