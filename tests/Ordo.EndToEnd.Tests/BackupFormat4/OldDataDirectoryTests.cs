using System.Security.Cryptography;

namespace Ordo.EndToEnd.Tests.BackupFormat4;

/// <summary>A data directory of the old build stays unchanged, and the error says what to do.</summary>
public sealed class OldDataDirectoryTests
{
    [Theory]
    [InlineData("raft", "serve --member 1")]
    [InlineData("raft", "up --data .")]
    [InlineData("raft", "cluster recover member-1 --data recovered --accept-data-loss")]
    [InlineData("etcd", "serve --member 1")]
    public async Task Directory_is_rejected_with_the_steps_of_the_upgrade(string backend, string command)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        etcd?.ConfigureAsOrdoBackend(cluster);
        await OldCluster.ExtractAsync(backend, cluster.WorkingDirectory, "member-1");
        var before = ListFiles(cluster.GetDataDirectory(1));

        var result = await OldCluster.RunAsync(cluster.WorkingDirectory, $"$ORDO {command}");

        // 'ordo up' reports the error of a member on standard output.
        var error = Assert.Single(result.ErrorLines.Concat(result.OutputLines), line =>
            line.Contains("has format 18", StringComparison.Ordinal)
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("take a backup with its 'ordo backup'", error, StringComparison.Ordinal);
        Assert.Contains("this version's 'ordo restore'", error, StringComparison.Ordinal);
        Assert.Equal(before, ListFiles(cluster.GetDataDirectory(1)));
    }

    [Fact]
    public async Task Restore_beside_retired_data_leaves_it_unchanged()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        await OldCluster.ExtractAsync("raft", cluster.WorkingDirectory, "member-1", "file.backup");
        var retired = Path.Combine(cluster.WorkingDirectory, "data", "retired");
        Directory.CreateDirectory(Path.GetDirectoryName(retired)!);
        Directory.Move(cluster.GetDataDirectory(1), retired);
        var before = ListFiles(retired);

        var result = await OldCluster.RunAsync(
            cluster.WorkingDirectory,
            "$ORDO restore file.backup --config ordo.json --data data --yes"
        );

        Assert.StartsWith(
            "An earlier version of Ordo wrote the data",
            result.AssertSuccess()[^1],
            StringComparison.Ordinal
        );
        Assert.Equal(before, ListFiles(retired));
    }

    private static List<string> ListFiles(string directory) =>
        [
            .. Directory
                .GetFileSystemEntries(directory, "*", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal)
                .Select(path => File.Exists(path) ? $"{path} {Hash(path)}" : path),
        ];

    private static string Hash(string path) => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)));
}
