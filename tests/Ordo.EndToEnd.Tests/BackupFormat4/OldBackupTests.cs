namespace Ordo.EndToEnd.Tests.BackupFormat4;

/// <summary>Restores and verifies the backups that the build with backup format 4 wrote.</summary>
public sealed class OldBackupTests
{
    private const string Target = "--config ordo.json --data member-1";

    private static readonly string[] Changes =
    [
        "An earlier version of Ordo wrote this backup. A restore makes these changes:",
        "  The audit log keeps its records for 4020d, which is now the minimum, instead of 45d.",
        "  The topic 'replica' loses the setting requireCheckpoint, which only replicas used. To keep its "
            + "messages, it also loses its limits (maxMessages 1).",
        "  The topic 'replica' loses a replica's checkpoint at offset 1 (9 bytes).",
        "  The topic 'replica' loses a replica's checkpoint at offset 2 (9 bytes).",
        "  The topic 'replica' no longer marks the messages at these offsets as skipped: 4.",
    ];

    [Theory]
    [InlineData("raft", "cat piped.backup | $ORDO restore /dev/stdin")]
    [InlineData("etcd", "$ORDO restore backups")]
    public async Task Restored_cluster_answers_as_the_old_one_did_and_continues(string backend, string restore)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        etcd?.ConfigureAsOrdoBackend(cluster);
        await OldCluster.ExtractAsync(backend, cluster.WorkingDirectory, "piped.backup", "backups");

        var result = await OldCluster.RunAsync(cluster.WorkingDirectory, $"{restore} {Target} --yes");

        result.AssertSuccess();
        Assert.Equal(Changes, result.ErrorLines);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        var member = cluster.GetMemberClient(1);
        foreach (var exchange in RecordedExchange.ReadAll(backend))
        {
            await exchange.AssertRepeatedByAsync(member);
        }

        member.UseToken("the-stored-token-of-admin");
        await AssertOldAuditRecordsAreSummarizedAsync(member);
        await AssertContinuesAsync(member);

        // A backup of the new cluster checks the hashes again, now with old and new entries in one period.
        var connection = $"ORDO_TOKEN=the-stored-token-of-admin ORDO_SERVER={member.ApiAddress}";
        var backup = $"{connection} $ORDO backup backups --verify --keep 1";
        var pruned = await OldCluster.RunAsync(cluster.WorkingDirectory, backup);
        pruned.AssertSuccess();
        Assert.DoesNotContain(pruned.ErrorLines, line => line.StartsWith("warning", StringComparison.Ordinal));

        // The directory keeps the last backup of the old cluster, with its files.
        var oldManifest = "backups/00000002-*.manifest";
        (await OldCluster.RunAsync(cluster.WorkingDirectory, $"$ORDO backup verify {oldManifest}")).AssertSuccess();
    }

    [Fact]
    public async Task Restore_without_confirmation_names_the_changes_and_restores_nothing()
    {
        using var folder = new TemporaryFolder();
        await OldCluster.ExtractAsync("raft", folder.Path, "file.backup");

        var result = await OldCluster.RunAsync(folder.Path, "$ORDO restore file.backup --data restored");

        Assert.Equal(2, result.ExitCode);
        Assert.Equal(Changes, result.ErrorLines.SkipLast(1));
        Assert.Contains("add --yes", result.ErrorLines[^1], StringComparison.Ordinal);
        Assert.False(Path.Exists(Path.Combine(folder.Path, "restored")));
    }

    [Fact]
    public async Task Backup_that_converts_without_changes_needs_no_confirmation()
    {
        using var folder = new TemporaryFolder();
        await OldCluster.ExtractAsync("raft", folder.Path, "simple.backup");

        var result = await OldCluster.RunAsync(folder.Path, "$ORDO restore simple.backup --data restored");

        result.AssertSuccess();
        Assert.Empty(result.ErrorLines);
    }

    [Fact]
    public async Task Verification_lists_the_contents_and_names_the_changes()
    {
        using var folder = new TemporaryFolder();
        await OldCluster.ExtractAsync("etcd", folder.Path, "file.backup");

        var output = (await OldCluster.RunAsync(folder.Path, "$ORDO backup verify file.backup")).AssertSuccess();

        Assert.Contains("  invoices: last INV-2026-001", output);
        Assert.Equal(Changes, output.TakeLast(Changes.Length));
    }

    private static async Task AssertOldAuditRecordsAreSummarizedAsync(MemberHttpClient member)
    {
        var page = await member.SendAsync(HttpMethod.Get, "v1/audit?name=receipts");
        var records = page.BodyJson.GetProperty("records").EnumerateArray();
        Assert.Equal(
            [
                "Resumed the sequence, or raised its counters. No number was in use.",
                "Voided the number with the ID 1. The reason was \"test\".",
            ],
            records.Skip(1).Select(record => record.GetProperty("summary").GetString())
        );
    }

    private static async Task AssertContinuesAsync(MemberHttpClient member)
    {
        Assert.Equal("sequence-suspended", (await member.NextIdsAsync("ids")).ErrorCode);
        string[] used = ["ids,120", "invoices,INV-2026-001", "receipts,R\u00ad3"];
        using var tokenFolder = new TemporaryFolder();
        var tokenFile = Path.Combine(tokenFolder.Path, "token");
        await File.WriteAllTextAsync(tokenFile, "the-stored-token-of-admin");
        (await member.ResumeAsync(used, "--token-file", tokenFile)).AssertSuccess();

        Assert.Equal(125, (await member.NextIdsAsync("ids")).FirstIssuedId);
        Assert.Equal("INV-2026-002", await NextNumberAsync("invoices"));
        Assert.Equal("R\u00ad4", await NextNumberAsync("receipts"));
        var audit = await member.SendAsync(HttpMethod.Get, "v1/topics/__audit");
        Assert.Equal($"{4020 * 86400}s", audit.BodyJson.GetProperty("retention").GetProperty("maxAge").GetString());

        async Task<string?> NextNumberAsync(string name)
        {
            var response = await member.SendAsync(HttpMethod.Post, $"v1/sequences/{name}/next?date=2026-06-01");
            return response.BodyJson.GetProperty("number").GetString();
        }
    }
}
