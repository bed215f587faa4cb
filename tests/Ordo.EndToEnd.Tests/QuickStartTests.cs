using System.Net;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the first steps of a new user.</summary>
public sealed class QuickStartTests
{
    [Fact]
    public async Task IDs_are_consecutive_across_CLI_HTTP_and_members()
    {
        await using var cluster = await OrdoUpCluster.StartAsync();

        Assert.Equal(
            ["1", "2", "3", "4", "5"],
            await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--count", "5")
        );
        var response = await cluster.GetMemberClient(1).NextIdsAsync("invoices");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal("""{"name":"invoices","first":6,"last":6}""", response.Body);
        foreach (var member in cluster.MemberClients)
        {
            Assert.Equal(
                [$"{6 + member.MemberId}"],
                await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--server", member.ApiAddress)
            );
        }
    }

    [Fact]
    public async Task Retry_with_the_same_key_returns_the_same_IDs()
    {
        await using var cluster = await OrdoUpCluster.StartAsync();

        Assert.Equal(
            ["1", "2"],
            await cluster.RunOrdoAndGetOutputAsync("next", "orders", "--count", "2", "--key", "order-4711")
        );
        string[] retryArguments =
        [
            "next",
            "orders",
            "--count",
            "2",
            "--key",
            "order-4711",
            "--server",
            cluster.GetMemberClient(3).ApiAddress,
        ];
        Assert.Equal(["1", "2"], await cluster.RunOrdoAndGetOutputAsync(retryArguments));
        Assert.Equal(["3"], await cluster.RunOrdoAndGetOutputAsync("next", "orders"));
        (
            await cluster.RunOrdoAsync("next", "orders", "--count", "3", "--key", "order-4711")
        ).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "key was used for another request");
    }

    [Fact]
    public async Task Status_lists_every_member_and_the_leader()
    {
        await using var cluster = await OrdoUpCluster.StartAsync();

        var lines = await cluster.RunOrdoAndGetOutputAsync("cluster", "status");

        var leaderRow = Assert.Single(lines, line => line.Contains(" leader ", StringComparison.Ordinal));
        Assert.StartsWith($"leader: member {leaderRow.Split(' ')[0]}, term ", lines[0], StringComparison.Ordinal);
        Assert.Equal(6, lines.Count);
        Assert.All(cluster.MemberClients, member =>
            Assert.Matches($"^{member.MemberId} .* {member.ApiAddress}$", lines[member.MemberId + 1])
        );
    }
}
