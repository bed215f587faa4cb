using Ordo.CommandLine;
using Ordo.Systems.FileSystem;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Olympics.Scores;
using Ordo.Systems.PrimarySequencer;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Sequencer;
using Ordo.Systems.Shared.Hosting;
using Ordo.Systems.Tests.Olympics;

namespace Ordo.Systems.Tests.Compatibility;

/// <summary>Loads the data that <c>eng/compatibility/record_systems.py</c> has stored for each release.</summary>
public sealed class StoredSystemsDataTests : IDisposable
{
    private static readonly int[] SequencerServerPorts = [29411, 29412];

    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> Archives => [.. Baselines.Versions.Select(version => $"{version}/systems.tar.gz")];

    public static MatrixTheoryData<string, string> ArchivesAndProtocols =>
        new(Archives.Select(row => row.Data), ["primary", "multicast"]);

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Sequencer_and_its_servers_keep_their_last_ID(string archive)
    {
        var data = new SequencerDataDirectory(await ExtractAsync(archive, "sequencer"));

        using var journal = data.OpenSequencer(SequencerServerPorts, areAllServersRunning: false, out var sequencer);
        List<string> facts = [sequencer.DescribeState()[0]];
        foreach (var port in SequencerServerPorts)
        {
            using var serverJournal = data.OpenServer(port, out var server);
            facts.Add($"{port} delivered {server.LastDeliveredId}");
        }

        AssertFacts(archive, "sequencer", ["last ID 5", "29411 delivered 5", "29412 delivered 5"], facts);
    }

    [Theory]
    [MemberData(nameof(ArchivesAndProtocols))]
    public async Task Servers_of_the_primary_sequencer_keep_their_last_ID(string archive, string protocol)
    {
        var data = new IdClusterDataDirectory(await ExtractAsync(archive, protocol));
        var orderingProtocol = Enum.Parse<OrderingProtocol>(protocol, ignoreCase: true);

        List<string> facts = [];
        foreach (var number in Enumerable.Range(1, 3))
        {
            using var journal = data.OpenServerJournal(number, orderingProtocol, serverCount: 3, out var state);
            facts.Add($"{number} has ID {state?.LastIssuedId}");
        }

        AssertFacts(archive, protocol, ["1 has ID 3", "2 has ID 3", "3 has ID 3"], facts);
    }

    [Theory]
    [MemberData(nameof(Archives))]
    [Kind(TestKind.RealTime)]
    public async Task File_servers_keep_their_files(string archive)
    {
        var data = await ExtractAsync(archive, "files");
        var basePort = TestPortAllocator.AllocateTcpRange(9);
        List<FilesServerConfig> servers =
        [
            .. from number in Enumerable.Range(0, 3)
            let port = basePort + (3 * number)
            select new FilesServerConfig(number, "127.0.0.1", port, port + 1, port + 2),
        ];
        var serversWithLeader = servers.ConvertAll(_ => new TaskCompletionSource());
        List<string> facts = [];

        await TaskGroup.RunUntilAnyEndsAsync(
            [.. servers.Select(CreateServer), _ => ReadFilesAsync()],
            TestContext.Current.CancellationToken
        );

        var expected = servers.SelectMany(server =>
            (string[])[$"{server.Number} has a: one two", $"{server.Number} has b: False"]
        );
        AssertFacts(archive, "files", [.. expected], facts);

        Func<CancellationToken, Task> CreateServer(FilesServerConfig server) =>
            stop => FilesHost.RunAsync(server, servers, data, historyPath: null, line => OnLine(server, line), stop);

        // A server names its leader only after it has caught up.
        void OnLine(FilesServerConfig server, string line)
        {
            if (line.Contains("New leader is", StringComparison.Ordinal))
            {
                serversWithLeader[server.Number].TrySetResult();
            }
        }

        async Task ReadFilesAsync()
        {
            await Eventually.TrueAsync("all servers have a leader", () =>
                serversWithLeader.TrueForAll(server => server.Task.IsCompleted)
            );
            foreach (var server in servers)
            {
                var address = new HostAndPort(server.Host, server.ClientPort);
                var lines = (await FilesClient.SendCommandAsync(address, "read a")).Trim().Split('\n');
                var deleted = await FilesClient.SendCommandAsync(address, "read b");
                facts.Add($"{server.Number} has a: {string.Join(' ', lines.Skip(1))}");
                facts.Add($"{server.Number} has b: {!deleted.Contains("NOT IN FILESYSTEM", StringComparison.Ordinal)}");
            }
        }
    }

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Chord_registry_keeps_its_ring(string archive)
    {
        using var journal = Journal.Open(await ExtractAsync(archive, "chord"), out var records);

        var view = Registry.RestoreView(records)!;

        string[] facts =
        [
            $"{view.Ring.Ids.Bits} bits",
            $"IDs {string.Join(' ', view.GetMembers().Select(member => member.Id).Order())}",
            $"ports {string.Join(' ', view.GetMembers().Select(member => (ushort)member.Address.Number).Order())}",
        ];
        AssertFacts(archive, "chord", ["5 bits", "IDs 24 26", "ports 29411 29412"], facts);
    }

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Olympics_database_keeps_its_scores(string archive)
    {
        var data = await ExtractAsync(archive, "olympics");
        using var directory = ScoreDirectory.CreateAndLock(Path.Combine(data, "scores"));
        var store = new FileScoreStore(directory);

        var (luge, gaul) = (await store.ReadRowAsync("Luge"), await store.ReadRowAsync("Gaul"));

        string[] facts = [$"Luge {luge?["Rome"].Value}:{luge?["Gaul"].Value}", $"{gaul?["Gold"].Value} gold medals"];
        AssertFacts(archive, "olympics", ["Luge 3:7", "2 gold medals"], facts);
    }

    [Theory]
    [MemberData(nameof(Archives))]
    [Tier(TestTier.Integration)]
    [Kind(TestKind.RealTime)]
    public async Task Replicated_Olympics_servers_keep_their_scores(string archive)
    {
        var data = await ExtractAsync(archive, "olympics-replicated");
        await using var olympics = new OlympicsClusterFixture
        {
            ExtraServerArguments = ["--replicated", "--data", data],
        };
        await olympics.InitializeAsync();

        var luge = (await olympics.CallServerAsync(olympics.FrontEndAddresses[0], "getScore/Luge"))?["scores"];
        var gaul = (await olympics.CallServerAsync(olympics.FrontEndAddresses[0], "getMedalTally/Gaul"))?["medals"];

        string[] facts = [$"Luge {luge?["Rome"]}:{luge?["Gaul"]}", $"{gaul?["Gold"]} gold medals"];
        AssertFacts(archive, "olympics-replicated", ["Luge 3:7", "2 gold medals"], facts);
    }

    public void Dispose() => _folder.Dispose();

    private static void AssertFacts(
        string archive,
        string entry,
        IReadOnlyList<string> expected,
        IReadOnlyList<string> actual
    )
    {
        var broken =
            from fact in expected.Zip(actual)
            where fact.First != fact.Second
            select $"was '{fact.First}', and is '{fact.Second}'";
        Assert.Equal(expected.Count, actual.Count);
        Baselines.AssertBreaksAreListed(archive, entry, broken);
    }

    private async Task<string> ExtractAsync(string archive, string entry)
    {
        await TestChildProcess.RunCheckedAsync("tar", "-C", _folder.Path, "-xf", Baselines.GetPath(archive), entry);
        return _folder[entry];
    }
}
