using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Takes one cluster through two disasters in a row, and retries every idempotency key after each.</summary>
[Tier(TestTier.Integration)]
public sealed class RepeatedDisasterTests : IAsyncDisposable
{
    private const string AdminToken = "the-token-of-the-first-admin";
    private const string Backups = "backups/";

    /// <summary>One sequence has plain IDs and keys that expire. The other has a register.</summary>
    private static readonly string[] Sequences = ["orders", "invoices"];

    /// <summary>Every number that a client has seen, and the key that got it.</summary>
    private readonly Dictionary<(string Sequence, string Number), string> _keysByNumber = [];

    /// <summary>The number that each key got most recently.</summary>
    private readonly Dictionary<(string Sequence, string Key), string> _numbersByKey = [];

    private EtcdTestCluster? _etcd;
    private OrdoServeCluster? _cluster;

    private OrdoServeCluster Cluster => _cluster!;

    public async ValueTask DisposeAsync()
    {
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_etcd?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    [Part(TestPart.Variants)]
    public async Task No_key_gets_the_number_of_another_key(string backend)
    {
        await StartClusterAsync(backend);
        await RunOnlineAsync("seq create invoices --format INV-{id}");
        await IssueAsync("before-first-backup");
        await SetUpBackupsAsync();
        await IssueAsync("after-first-backup");

        // The first disaster leaves only member 1, which has missed the last numbers. The read makes it apply the
        // earlier ones, and the clean stop makes it store them.
        await Cluster.GetMemberClient(1).SendAsync(HttpMethod.Get, "v1/sequences/invoices");
        await Cluster.GetMemberProcess(1).TerminateAndWaitAsync();
        await IssueAsync("missed-by-survivor");
        Directory.Move(Cluster.GetDataDirectory(1), Path.Combine(Cluster.WorkingDirectory, "survivor"));
        await LoseClusterAsync(newEtcdPrefix: "second/");
        await RunAsync("cluster recover survivor --accept-data-loss --config ordo.json --member 1");
        await StartAndResumeAsync();
        await IssueAsync("after-recovery");
        await RetryAllKeysAsync(preservedKeys: key => key.Contains("first-backup", StringComparison.Ordinal));

        await SetUpBackupsAsync();
        var keysInBackup = _numbersByKey.Keys.Select(entry => entry.Key).ToHashSet();
        await IssueAsync("after-second-backup");

        // The second disaster leaves only the backup directory, which has backups of both earlier clusters.
        await LoseClusterAsync(newEtcdPrefix: "third/");
        var manifests = Directory.GetFiles(Path.Combine(Cluster.WorkingDirectory, Backups), "*.manifest");
        var newest = Path.GetFileName(manifests.Max(StringComparer.Ordinal));
        await RunAsync($"restore {Backups}{newest} --config ordo.json --member 1");
        await StartAndResumeAsync();
        await IssueAsync("after-restore");
        await RetryAllKeysAsync(preservedKeys: keysInBackup.Contains);

        await SetUpBackupsAsync();
    }

    private async Task StartClusterAsync(string backend)
    {
        _etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        _cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
        {
            _etcd?.ConfigureAsOrdoBackend(cluster);
            cluster.SetConfigSection("access", new() { ["adminToken"] = AdminToken });
            File.WriteAllText(Path.Combine(cluster.WorkingDirectory, "admin.token"), AdminToken);
            foreach (var member in cluster.MemberClients)
            {
                member.UseToken(AdminToken);
            }
        });
    }

    /// <summary>Creates the user as the backup runbook does, and takes a backup with its token.</summary>
    private async Task SetUpBackupsAsync()
    {
        await RunOnlineAsync("user create backup --backup --update-existing --save-token backup.token");
        await RunOnlineAsync($"backup {Backups}", tokenFile: "backup.token");
    }

    /// <summary>Kills all members, deletes their data, and prepares the configuration for the next cluster.</summary>
    private async Task LoseClusterAsync(string newEtcdPrefix)
    {
        var members = Cluster.MemberClients.Select(member => member.MemberId).ToList();
        var status = await Cluster.GetMemberClient(2).SendAsync(HttpMethod.Get, "v1/cluster");
        await Task.WhenAll(members.Select(Cluster.KillMemberAsync));
        if (_etcd is not null)
        {
            await RunAsync($"cluster terminate {JsonNode.Parse(status.Body)!["id"]} --config ordo.json");
        }

        foreach (var directory in members.Select(Cluster.GetDataDirectory).Where(Directory.Exists))
        {
            Directory.Delete(directory, recursive: true);
        }

        _etcd?.ConfigureAsOrdoBackend(Cluster, ("prefix", newEtcdPrefix));
    }

    private async Task StartAndResumeAsync()
    {
        foreach (var member in Cluster.MemberClients)
        {
            Cluster.StartMember(member.MemberId);
        }

        await Cluster.WaitUntilReadyAsync();
        File.WriteAllLines(
            Path.Combine(Cluster.WorkingDirectory, "used.csv"),
            _keysByNumber.Keys.Select(used => $"{used.Sequence},{used.Number}")
        );
        await RunOnlineAsync("seq resume --used used.csv --all --yes");
    }

    private async Task IssueAsync(string keyPrefix)
    {
        foreach (var sequence in Sequences)
        {
            for (var index = 1; index <= 3; index++)
            {
                await RequestNumberAsync(sequence, $"{keyPrefix}-{index}");
            }
        }
    }

    /// <param name="preservedKeys">Selects the keys that must keep their numbers. A lost key may get a new one.</param>
    private async Task RetryAllKeysAsync(Func<string, bool> preservedKeys)
    {
        // In the original order, lost keys could get their old numbers by chance, and so hide a counter that is too
        // low.
        foreach (var ((sequence, key), previous) in _numbersByKey.Reverse().ToList())
        {
            var number = await RequestNumberAsync(sequence, key);
            Assert.True(
                number == previous || !preservedKeys(key),
                $"The key '{key}' of {sequence} had {previous}, but got {number}."
            );
        }
    }

    /// <summary>Requests a number, and asserts that no other key has ever had it.</summary>
    private async Task<string> RequestNumberAsync(string sequence, string key)
    {
        var hasFormat = sequence == "invoices";
        var path = $"v1/sequences/{sequence}/next?idempotencyKey={key}{(hasFormat ? "&date=2026-12-31" : "")}";
        MemberHttpResponse? response = null;
        await Eventually.TrueAsync(
            () => $"the key '{key}' has a number of {sequence} (last response: {response?.Body})",
            async () =>
                (response = await Cluster.GetMemberClient(2).TrySendAsync(HttpMethod.Post, path))
                    is { IsRetryable: false }
        );

        var number = hasFormat ? $"INV-{response!.FirstIssuedId}" : $"{response!.FirstIssuedId}";
        _keysByNumber.TryAdd((sequence, number), key);
        var owner = _keysByNumber[(sequence, number)];
        Assert.True(owner == key, $"The key '{key}' got {number} of {sequence}, which belongs to '{owner}'.");
        return _numbersByKey[(sequence, key)] = number;
    }

    private Task RunOnlineAsync(string command, string tokenFile = "admin.token")
    {
        var servers = string.Join(',', Cluster.MemberClients.Select(member => member.ApiAddress));
        return RunAsync($"{command} --server {servers} --token-file {tokenFile}");
    }

    private async Task RunAsync(string command) =>
        (await TestChildProcess.RunOrdoAsync(Cluster.WorkingDirectory, command.Split(' '))).AssertSuccess();
}
