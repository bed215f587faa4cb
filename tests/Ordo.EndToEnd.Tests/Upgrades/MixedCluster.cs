using System.Formats.Tar;
using System.Text.Json;
using Ordo.Replication;

namespace Ordo.EndToEnd.Tests.Upgrades;

/// <summary>Three voters and a standby, which start with the previous release and can change their build.</summary>
internal sealed class MixedCluster(OlderVersionBuild baseline, OrdoServeCluster members, EtcdTestCluster? etcd)
    : IAsyncDisposable
{
    public const int Standby = 4;

    public OlderVersionBuild Baseline => baseline;

    public OrdoServeCluster Members => members;

    public string ConnectionString =>
        string.Join(',', members.MemberClients.Take(Standby - 1).Select(member => member.ApiAddress));

    public static async Task<MixedCluster> StartAsync(string backend)
    {
        var baseline = await OlderVersionBuild.GetOrBuildAsync();
        var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync(serverCount: 3) : null;
        var members = await OrdoServeCluster.StartAsync(
            Standby,
            prepare: cluster =>
            {
                cluster.ExecutablePath = baseline.ExecutablePath;
                etcd?.ConfigureAsOrdoBackend(cluster);
                cluster.LimitConfigToInitialMembers(Standby - 1);
            },
            membersToStart: Standby - 1
        );
        return new MixedCluster(baseline, members, etcd);
    }

    public async Task AddStandbyAsync()
    {
        StartMember(Standby, baseline.ExecutablePath);
        var standby = members.GetMemberClient(Standby);
        await Eventually.TrueAsync("the standby runs", async () =>
            await standby.TrySendAsync(HttpMethod.Get, "v1/cluster") is not null
        );
        string[] add = ["cluster", "add", $"127.0.0.1:{standby.PeerPort}", "--learner", "--server", ConnectionString];
        (await TestChildProcess.RunOrdoAsync(members.WorkingDirectory, add)).AssertSuccess();
        await members.WaitUntilReadyAsync(Standby);
    }

    public Task UpgradeAsync(int member) => RestartAsync(member, Repository.OrdoExecutablePath);

    public Task DowngradeAsync(int member) => RestartAsync(member, baseline.ExecutablePath);

    public TestChildProcess StartMember(int member, string executable)
    {
        members.SetMemberExecutable(executable, member);
        return members.StartMember(member, member == Standby ? "ordo-all.json" : "ordo.json");
    }

    /// <summary>Waits until the status of an upgraded member shows a level, and what the next one waits for.</summary>
    public async Task WaitForFeatureLevelAsync(int member, int level, string obstacle = "")
    {
        var status = default(JsonElement);
        await Eventually.TrueAsync(
            () => $"member {member} reports level {level} and '{obstacle}', not {status}",
            async () =>
            {
                status = (await members.GetMemberClient(member).SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson;
                var detail = status.TryGetProperty("featureLevelDetail", out var value) ? value.ToString() : "";
                return status.GetProperty("featureLevel").GetInt32() == level
                    && detail.Contains(obstacle, StringComparison.Ordinal);
            }
        );
    }

    /// <summary>
    /// Asserts that all members have the same state, byte for byte. The state includes its content hash, and the chain
    /// hash of all results so far. Each member also saves a snapshot for this.
    /// </summary>
    public async Task AssertEqualStatesAsync()
    {
        List<BackupManifest> backups = [];
        await Eventually.TrueAsync("all members have a backup at the same log index", async () =>
        {
            backups = [.. await Task.WhenAll(members.MemberClients.Select(DownloadManifestAsync))];
            return backups.DistinctBy(backup => backup.Snapshot.LastIncludedIndex).Count() == 1;
        });

        Assert.Equal(members.MemberClients.Select(member => member.MemberId), backups.Select(backup => backup.Member));
        Assert.Single(backups.Select(backup => backup.Snapshot.StateFile.Checksum).Distinct());
    }

    public async ValueTask DisposeAsync()
    {
        await members.DisposeAsync();
        await (etcd?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private async Task RestartAsync(int member, string executable)
    {
        Assert.Equal(0, await members.GetMemberProcess(member).TerminateAndWaitAsync());
        StartMember(member, executable);
        await members.WaitUntilReadyAsync(member);
    }

    private static async Task<BackupManifest> DownloadManifestAsync(MemberHttpClient member)
    {
        using var http = new HttpClient();
        var archive = await http.GetByteArrayAsync(new Uri($"http://{member.ApiAddress}/v1/cluster/backup"));
        await using var reader = new TarReader(new MemoryStream(archive));
        return BackupManifest.Read((await reader.GetNextEntryAsync(copyData: true))!.DataStream!);
    }
}
