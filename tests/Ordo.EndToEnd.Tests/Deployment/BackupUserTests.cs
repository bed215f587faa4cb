using System.Net;

namespace Ordo.EndToEnd.Tests.Deployment;

[Part(TestPart.Variants)]
public sealed class BackupUserTests
{
    private const string AdminToken = "the-token-of-the-first-admin";

    [Theory]
    [InlineData("backup ordo.backup --verify")]
    [InlineData("backup confirm")]
    public async Task Backup_permission_allows_nothing_else_and_only_a_stored_backup_counts(string confirmingCommand)
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            cluster.SetConfigSection("access", new() { ["adminToken"] = AdminToken })
        );
        var member = cluster.GetMemberClient(1);
        var backup = (await RunAsync(AdminToken, "user", "create", "backup", "--backup")).AssertSuccess()[0];
        var writer = (
            await RunAsync(AdminToken, "user", "create", "writer", "--write", "", "--admin", "a")
        ).AssertSuccess()[0];
        (await RunAsync(writer, "next", "invoices")).AssertSuccess();

        foreach (var path in new[] { "v1/users", "v1/sequences/invoices", "v1/leases", "v1/nodes/?view=metadata" })
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(backup, HttpMethod.Get, path)).StatusCode);
        }

        Assert.DoesNotContain(
            "invoices",
            (await SendAsync(backup, HttpMethod.Get, "v1/sequences")).Body,
            StringComparison.Ordinal
        );
        Assert.Equal("forbidden", (await SendAsync(backup, HttpMethod.Post, "v1/sequences/invoices/next")).ErrorCode);
        Assert.Equal("forbidden", (await SendAsync(writer, HttpMethod.Get, "v1/cluster/backup")).ErrorCode);
        Assert.Equal("forbidden", (await SendAsync(writer, HttpMethod.Post, "v1/cluster/backup/confirm")).ErrorCode);

        (await RunAsync(backup, "backup", "-")).AssertSuccess();
        (await RunAsync(backup, "backup", "backups/", "--no-confirm")).AssertSuccess();
        Assert.Matches(
            @"ordo_backup_confirmed_seconds\S* 0\s",
            (await SendAsync(backup, HttpMethod.Get, "metrics")).Body
        );
        (await RunAsync(backup, confirmingCommand.Split(' '))).AssertSuccess();
        Assert.Matches(
            @"ordo_backup_confirmed_seconds\S* \d{10}\s",
            (await SendAsync(backup, HttpMethod.Get, "metrics")).Body
        );

        Task<MemberHttpResponse> SendAsync(string token, HttpMethod method, string path) =>
            member.SendAsync(method, path, ("Authorization", $"Bearer {token}"));

        Task<ProcessResult> RunAsync(string token, params string[] arguments) =>
            TestChildProcess.RunAsync(
                cluster.WorkingDirectory,
                Repository.OrdoExecutablePath,
                arguments,
                new Dictionary<string, string> { ["ORDO_SERVER"] = member.ApiAddress, ["ORDO_TOKEN"] = token }
            );
    }
}
