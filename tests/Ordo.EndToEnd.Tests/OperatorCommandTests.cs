using System.Runtime.Versioning;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests contexts, global options, and the commands with which operators check a cluster.</summary>
[Part(TestPart.Variants)]
public sealed class OperatorCommandTests
{
    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Context_stores_the_address_and_the_token_for_its_owner_only()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var server = cluster.GetMemberClient(1).ApiAddress;
        var token = (await cluster.RunOrdoAndGetOutputAsync("user", "create", "boss", "--admin", ""))[0];
        using var folder = new TemporaryFolder();
        File.WriteAllLines(folder["token"], [token]);
        File.WriteAllLines(folder["wrong"], ["wrong"]);

        (await RunAsync($"context create guest --server {server}")).AssertSuccess();
        (await RunAsync($"context create boss --server {server} --token-file token")).AssertSuccess();
        File.Delete(folder["token"]);
        (await RunAsync("context create boss")).AssertFailedWithOneErrorLine(1, "ordo context update");
        (await RunAsync("context update boss --timeout 2m")).AssertSuccess();
        (await RunAsync($"context update boss --server {server}")).AssertSuccess();
        (await RunAsync("context update boss --server 127.0.0.1:1")).AssertFailedWithOneErrorLine(2, "--token-file");
        (await RunAsync($"context update boss --ca wrong")).AssertFailedWithOneErrorLine(2, "no PEM certificate");
        (await RunAsync("context use typo")).AssertFailedWithOneErrorLine(1, "There is no context 'typo'");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(folder["contexts.json"]));
        Assert.DoesNotContain(
            token,
            (await RunAsync("context ls --json")).AssertSuccess()[0],
            StringComparison.Ordinal
        );

        (await RunAsync("next a")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "Authentication required");
        (await RunAsync("--token-file wrong next a")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "The token is not valid"
        );
        Assert.Equal(["1"], (await RunAsync("--context boss --timeout 1m next a")).AssertSuccess());
        (await RunAsync("context use boss")).AssertSuccess();
        Assert.StartsWith("boss", (await RunAsync("user whoami")).AssertSuccess()[1], StringComparison.Ordinal);
        (
            await RunAsync($"next a --server localhost:{cluster.GetMemberClient(1).ApiPort}")
        ).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "context 'boss' was not used");
        File.WriteAllText(folder["shop"], (await RunAsync("user create shop --write shop")).AssertSuccess()[0]);
        (await RunAsync("--token-file shop next a")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "'write'");
        (await RunAsync("next a --server 127.0.0.1:1")).AssertFailedWithOneErrorLine(4, ". Check the address");
        (await RunAsync("context rm boss")).AssertSuccess();
        Assert.DoesNotContain(token, File.ReadAllText(folder["contexts.json"]), StringComparison.Ordinal);

        File.WriteAllText(folder["contexts.json"], "{");
        (await RunAsync("context create other")).AssertFailedWithOneErrorLine(1, "contexts.json", "Repair or delete");

        Task<ProcessResult> RunAsync(string command) => TestChildProcess.RunOrdoAsync(folder.Path, command.Split(' '));
    }

    [Fact]
    public async Task Register_commands_say_what_to_do_next()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);

        Assert.Contains(
            "never restarts",
            await GetNoticeAsync("seq create a --format {yy}-{id}"),
            StringComparison.Ordinal
        );
        Assert.Empty(await GetNoticeAsync("seq create b --format {yy}-{id} --period never"));
        Assert.Equal("ordo: the register has no matching numbers.", await GetNoticeAsync("seq register a"));
        (await RunAsync("next a --date 2026-12-31 --count 3")).AssertSuccess();
        Assert.Contains("--after 26-2", await GetNoticeAsync("seq register a --limit 2"), StringComparison.Ordinal);
        Assert.Contains(
            "--after 26-2",
            await GetNoticeAsync("seq register a --limit 2 --csv"),
            StringComparison.Ordinal
        );
        Assert.Empty(await GetNoticeAsync("seq register a --after 26-2"));
        (await RunAsync("seq void a 2 --reason jam")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "--id 2");
        (await RunAsync("seq void a 26-2 --reason jam --fence job=1")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "'job'"
        );
        (await RunAsync("seq close a all")).AssertSuccess();
        (await RunAsync("seq trim a --through all --yes")).AssertSuccess();
        Assert.Contains("trimmed", await GetNoticeAsync("seq register a"), StringComparison.Ordinal);

        Task<ProcessResult> RunAsync(string command) => cluster.RunOrdoAsync(command.Split(' '));

        async Task<string> GetNoticeAsync(string command) => string.Concat((await RunAsync(command)).ErrorLines);
    }

    [Fact]
    public async Task Init_names_a_missing_member_and_succeeds_only_once()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(2, membersToStart: 0);
        cluster.StartMember(1);
        await Eventually.TrueAsync("member 1 answers", async () => (await RunAsync("cluster status")).ExitCode == 0);
        Assert.Contains(
            "ordo cluster init",
            Assert.Single((await RunAsync("cluster status")).AssertSuccess()),
            StringComparison.Ordinal
        );
        var incomplete = await RunAsync("cluster init --timeout 1s");
        Assert.Equal(ExitCodes.Unavailable, incomplete.ExitCode);
        Assert.Contains("was not initialized. Member 2", incomplete.ErrorLines[^1], StringComparison.Ordinal);

        cluster.StartMember(2);
        var created = await RunAsync("cluster init --json");
        var clusterId = (Guid)JsonNode.Parse(Assert.Single(created.AssertSuccess()))!["id"]!;
        Assert.Equal(["1"], (await RunAsync("next a")).AssertSuccess());
        (await RunAsync("cluster init")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "already initialized",
            $"{clusterId}"
        );

        Task<ProcessResult> RunAsync(string command) =>
            TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                [.. command.Split(' '), "--server", cluster.GetMemberClient(1).ApiAddress]
            );
    }

    [Fact]
    public async Task Health_follows_the_voters_and_removal_explains_the_fault_tolerance()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        await Eventually.TrueAsync("the cluster is healthy", async () =>
            (await cluster.RunOrdoAsync("cluster", "health", "--strict")).ExitCode == 0
        );
        (await cluster.RunOrdoAsync("cluster", "remove", "3")).AssertFailedWithOneErrorLine(
            2,
            "1 voter may fail. Without member 3: 2 of 2 voters working, and a quorum needs 2, so no",
            "Nothing was removed",
            "--yes"
        );

        cluster.KillMember(1);
        foreach (var survivor in cluster.MemberClients.Skip(1))
        {
            await survivor.WaitForUnreachablePeersAsync([1]);
            await survivor.WaitForQuorumAsync();
        }

        (await cluster.RunOrdoAsync("cluster", "health")).AssertSuccess();
        var strict = await cluster.RunOrdoAsync("cluster", "health", "--strict");
        Assert.Equal(1, strict.ExitCode);
        Assert.Matches("^degraded: .* Member 1 is unreachable", Assert.Single(strict.OutputLines));

        cluster.KillMember(2);
        await cluster.GetMemberClient(3).WaitForUnreachablePeersAsync([1, 2]);
        var health = await cluster.RunOrdoAsync("cluster", "health", "--json");
        var report = JsonNode.Parse(Assert.Single(health.OutputLines))!;
        Assert.Equal((ExitCodes.Unavailable, "unavailable"), (health.ExitCode, (string?)report["health"]));
        Assert.Contains("Member 2 is unreachable", (string?)report["healthDetail"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Implicit_creation_is_reported_and_stays_off_after_a_restore()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        Assert.Contains(
            "created the sequence 'a'",
            Assert.Single((await RunAsync("next a --key k")).ErrorLines),
            StringComparison.Ordinal
        );
        await RunAsync("cluster settings --auto-create-sequences false");
        Assert.Equal(["1"], (await RunAsync("next a --key k")).AssertSuccess());
        (await RunAsync("next b")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "does not create sequences automatically"
        );
        await RunAsync("seq create b");
        var first = await RunAsync("next b");
        Assert.Equal(["1"], [.. first.ErrorLines, .. first.OutputLines]);

        (await RunAsync("backup saved")).AssertSuccess();
        await cluster.ReplaceWithBackupAsync("saved");
        (await cluster.GetMemberClient(1).ResumeAsync(["a,1", "b,1"], "--all")).AssertSuccess();
        (await RunAsync("next c")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "does not create sequences automatically"
        );
        await RunAsync("cluster settings --auto-create-sequences true");
        Assert.Equal(["1"], (await RunAsync("next c")).AssertSuccess());

        Task<ProcessResult> RunAsync(string command) => cluster.RunOrdoAsync(command.Split(' '));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Verify_lists_a_backup_and_rejects_a_damaged_one()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.GetMemberClient(1).NextIdsAsync("tickets", count: 7);
        var file = Path.Combine(cluster.WorkingDirectory, "saved");
        await cluster.RunOrdoAndGetOutputAsync("backup", file);
        Assert.Contains("  tickets: last 7", await cluster.RunOrdoAndGetOutputAsync("backup", "verify", file));

        var bytes = File.ReadAllBytes(file);
        bytes[bytes.AsSpan().LastIndexOfAnyExcept((byte)0)] ^= 1;
        File.WriteAllBytes(file, bytes);
        (await cluster.RunOrdoAsync("backup", "verify", file)).AssertFailedWithOneErrorLine(1, "corrupt");
        (await cluster.RunOrdoAsync("backup", "verify")).AssertFailedWithOneErrorLine(2, "backup verify --help");
    }

    [Fact]
    public async Task Commands_that_change_something_print_JSON_too()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        Assert.Equal(["{}"], await cluster.RunOrdoAndGetOutputAsync("--json", "cluster", "promote", "1"));
        string[] commands =
        [
            "topic publish events hello",
            "seq create a --format A{id}",
            "next a --date 2026-01-01",
            "seq register a",
            "seq advance a --after A5 --yes",
            "seq report a",
            "seq create b",
            "audit --name b",
            "seq advance b --after 5 --yes",
            "cluster transfer-leader 1",
            "backup saved",
            "backup verify saved",
            "restore saved --data restored",
            "certs create",
            "context create local",
            "user create boss --admin ", // The last argument is the empty prefix.
        ];
        foreach (var command in commands)
        {
            var output = await cluster.RunOrdoAndGetOutputAsync(["--json", .. command.Split(' ')]);
            Assert.NotEmpty(JsonNode.Parse(Assert.Single(output))!.AsObject());
        }
    }
}
