using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

public sealed class IncrementalBackupTests
{
    private const int MessageBytes = 500_000;

    [Fact]
    public async Task Backup_reuses_intact_files_and_changes_the_member_only_if_it_is_down()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var options = new OrdoClientOptions { Endpoints = [$"http://{cluster.GetMemberClient(1).ApiAddress}"] };
        await using (var client = new OrdoClient(options))
        {
            var message = RandomNumberGenerator.GetBytes(MessageBytes);
            var topic = client.GetTopic("large");
            await topic.PublishAsync(message, cancellationToken: TestContext.Current.CancellationToken);
        }

        var leader = cluster.GetMemberClient(await cluster.WaitForLeaderIdAsync());
        var first = await BackUpAsync(cluster.MemberClients.First(member => member != leader));
        Assert.True(first.HasFetchedMessage);

        var other = cluster.MemberClients.First(member => member.MemberId != first.Member);
        await other.NextIdsAsync("tickets", "key");
        var second = await BackUpAsync(other);
        Assert.Equal((first.Member, false), (second.Member, second.HasFetchedMessage));

        var directory = new DirectoryInfo(Path.Combine(cluster.WorkingDirectory, "backups"));
        var largest = directory.GetFiles("*", SearchOption.AllDirectories).MaxBy(file => file.Length)!;
        File.WriteAllBytes(largest.FullName, new byte[largest.Length]);
        (await RunAsync("verify", second.Manifest)).AssertFailedWithOneErrorLine(1, "corrupt");
        var third = await BackUpAsync(other);
        Assert.Equal((first.Member, true), (third.Member, third.HasFetchedMessage));
        Assert.Contains("  tickets: last 1", (await RunAsync("verify", second.Manifest)).AssertSuccess());

        await cluster.KillMemberAsync(first.Member);
        await other.NextIdsAsync("tickets", "another-key");
        Assert.NotEqual(first.Member, (await BackUpAsync(other)).Member);
        Assert.Contains("  tickets: last 2", (await RunAsync("verify", "backups")).AssertSuccess());
        Assert.Equal(2, directory.GetFiles("*.manifest").Length);

        async Task<(string Manifest, int Member, bool HasFetchedMessage)> BackUpAsync(MemberHttpClient server)
        {
            var result = await RunAsync("backups/", "--keep", "2", "--json", "--server", server.ApiAddress);
            var json = JsonNode.Parse(string.Concat(result.AssertSuccess()))!;
            return ((string)json["file"]!, (int)json["member"]!, (long)json["transferredBytes"]! > MessageBytes);
        }

        Task<ProcessResult> RunAsync(params string[] arguments) =>
            TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, ["backup", .. arguments]);
    }
}
