namespace Ordo.EndToEnd.Tests.Compatibility;

/// <summary>Runs this build on an archive with the data directory and the backup of a cluster of one member.</summary>
internal sealed class StoredCluster(string archivePath) : IAsyncDisposable
{
    public const string DataDirectory = "member-1";
    public const string Backup = "ordo.backup";

    private EtcdTestCluster? _etcd;
    private OrdoServeCluster? _cluster;

    /// <param name="entry"><see cref="DataDirectory"/> or <see cref="Backup"/>.</param>
    public async Task<MemberHttpClient> StartFromAsync(string entry)
    {
        _etcd = archivePath.EndsWith("etcd.tar.gz", StringComparison.Ordinal)
            ? await EtcdTestCluster.StartAsync()
            : null;
        _cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        _etcd?.ConfigureAsOrdoBackend(_cluster);

        await ExtractAsync(entry);
        if (entry == Backup)
        {
            string[] restore = ["restore", Backup, "--config", "ordo.json", "--data", DataDirectory];
            var result = await TestChildProcess.RunAsync(_cluster.WorkingDirectory, _cluster.ExecutablePath, restore);
            result.AssertSuccess();
        }
        else if (_etcd is not null)
        {
            await _etcd.RestartFromSnapshotAsync(await ExtractAsync("etcd.db"));
        }

        _cluster.StartMember(1);
        await _cluster.WaitUntilReadyAsync();
        return _cluster.GetMemberClient(1);
    }

    /// <summary>Extracts an entry into the folder of the started cluster, and returns its path.</summary>
    public async Task<string> ExtractAsync(string entry)
    {
        var folder = _cluster!.WorkingDirectory;
        await TestChildProcess.RunCheckedAsync("tar", "-C", folder, "-xf", archivePath, entry);
        return Path.Combine(folder, entry);
    }

    public async ValueTask DisposeAsync()
    {
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_etcd?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
