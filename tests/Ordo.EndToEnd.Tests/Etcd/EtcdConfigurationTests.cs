namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests valid and invalid configurations of the etcd log backend.</summary>
[Part(TestPart.Variants)]
public sealed class EtcdConfigurationTests
{
    private const string SequenceName = "once";

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Invalid_address_or_prefix_is_rejected_before_anything_is_written()
    {
        using var folder = new TemporaryFolder();
        (
            await TestChildProcess.RunOrdoAsync(folder.Path, "up", "--backend", "etcd", "--etcd", "localhost")
        ).AssertFailedWithOneErrorLine(2, "--etcd is 'localhost'; allowed: a list of host:port");
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        foreach (var prefix in new[] { "team", "team/log/" })
        {
            var result = await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "serve",
                "--member",
                "1",
                "--backend",
                "etcd",
                "--etcd",
                "127.0.0.1:1",
                "--set",
                $"etcd:prefix={prefix}"
            );
            result.AssertFailedWithOneErrorLine(2, "a string that ends with /");
        }
    }

    [Fact]
    public async Task Leader_transfers_are_rejected()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var transfer = await cluster.GetMemberClient(1).SendAsync(HttpMethod.Post, "v1/cluster/transfer-leader");
        Assert.Equal("rejected", transfer.BodyJson.GetProperty("code").GetString());
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Authenticates_to_etcd_with_a_certificate_and_a_user()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(isSecure: true);
        await etcd.CreateUsersAndEnableAuthAsync("root:everything", "ordo:secret", prefix: "team/");
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(
                cluster,
                ("prefix", "team/"),
                ("user", "ordo:secret"),
                ("ca", etcd.CertificatePath),
                ("certificate", etcd.CertificatePath),
                ("key", etcd.PrivateKeyPath)
            )
        );
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(2, (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName)).FirstIssuedId);
        await cluster.KillMemberAsync(1);
        var warning = await cluster
            .StartMember(1, launcher: ["env", "ORDO_ETCD__USER=ordo:wrong"])
            .WaitForErrorLineAsync(line => line.Contains("authentication failed", StringComparison.Ordinal));
        Assert.Contains("(the etcd:user setting). The member keeps retrying.", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Embedded_member_can_use_the_etcd_backend()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        using var folder = new TemporaryFolder();
        var settings = new Dictionary<string, string>
        {
            ["Ordo__backend"] = "etcd",
            ["Ordo__etcd__servers"] = etcd.CommaSeparatedClientEndpoints,
            ["Count"] = "2",
            ["Interval"] = "00:00:00.01",
        };
        string[] arguments = ["--contentRoot", folder.Path];
        var worker = Repository.GetExecutablePath("Worker", "Worker");
        (await TestChildProcess.RunAsync(folder.Path, worker, [.. arguments, "--ordo-init"], settings)).AssertSuccess();
        Assert.Equal(
            ["ticket 1", "ticket 2"],
            FilterTicketLines(
                (await TestChildProcess.RunAsync(folder.Path, worker, arguments, settings)).AssertSuccess()
            )
        );
        Assert.Equal(
            ["ticket 3", "ticket 4"],
            FilterTicketLines(
                (await TestChildProcess.RunAsync(folder.Path, worker, arguments, settings)).AssertSuccess()
            )
        );

        static IEnumerable<string> FilterTicketLines(IEnumerable<string> lines) =>
            lines.Where(line => line.StartsWith("ticket", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Changed_prefix_or_backend_is_detected_at_startup()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await cluster.KillMemberAsync(1);
        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--set",
            "etcd:prefix=other/"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "Check that etcd:servers and etcd:prefix have not changed",
            result.ErrorLines[^1],
            StringComparison.Ordinal
        );
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "serve",
                "--member",
                "1",
                "--set",
                "backend=raft",
                "--set",
                "etcd:servers="
            )
        ).AssertFailedWithOneErrorLine(
            1,
            "was created with the log backend 'etcd'. Start the member with --backend etcd"
        );
    }

    [Fact]
    public async Task Prefix_of_an_earlier_format_is_rejected_and_left_unchanged()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "old/"))
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await cluster.KillMemberAsync(1);
        await etcd.RunEtcdctlWithRetryAsync("put", "old/format", "5");
        var before = await ReadKeysAsync();

        var result = await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "serve", "--member", "1");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "in etcd have format 5, which another version of Ordo wrote",
            result.ErrorLines[^1],
            StringComparison.Ordinal
        );
        Assert.Equal(before, await ReadKeysAsync());

        // Reads the etcd keys that would change if member 1 started successfully: its start record and the log.
        async Task<string[]> ReadKeysAsync() =>
            [
                .. await etcd.RunEtcdctlWithRetryAsync("get", "old/starts/1"),
                .. await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "old/log/"),
            ];
    }
}
