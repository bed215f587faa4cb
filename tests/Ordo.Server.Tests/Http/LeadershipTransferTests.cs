using System.Net;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests leadership transfers that an operator requests.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class LeadershipTransferTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string TransferLeaderUrlPath = "/v1/cluster/transfer-leader";

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Any_member_transfers_leadership_to_the_requested_member()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        await cluster.CreateApiClient(1).PostAsync("/v1/sequences/a/next");
        var leader = (int)(await cluster.CreateApiClient(1).GetAsync("/v1/cluster")).BodyJson["leader"]!;
        var (other, third) = ((leader % 3) + 1, ((leader + 1) % 3) + 1);

        await cluster.CreateApiClient(third).PostAsync("/v1/sequences/a/next");
        var transferred = await cluster.Clock.RunUntilAsync(
            cluster.CreateApiClient(third).SendAsync("POST", TransferLeaderUrlPath, $$"""{"memberId":{{other}}}""")
        );
        Assert.Equal((HttpStatusCode.OK, $$"""{"leader":{{other}}}"""), (transferred.Status, transferred.BodyText));
        Assert.Equal(other, await cluster.WaitForLeaderAsync());
        Assert.Equal(
            HttpStatusCode.OK,
            (await cluster.CreateApiClient(leader).PostAsync("/v1/sequences/a/next")).Status
        );

        using var channel = GrpcChannel.ForAddress(cluster.CreateApiClient(other).BaseAddress);
        var client = new ClusterService.ClusterServiceClient(channel);
        Assert.Equal(
            (uint)third,
            (
                await cluster.Clock.RunUntilAsync(
                    client
                        .TransferLeaderAsync(
                            new TransferLeaderRequest { MemberId = (uint)third },
                            cancellationToken: TestCancellationToken
                        )
                        .ResponseAsync
                )
            ).Leader
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Follower_forwards_the_removal_of_another_member_and_then_shows_it(bool removesLeader)
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        await Task.WhenAll(
            Enumerable.Range(1, 3).Select(id => cluster.CreateApiClient(id).PostAsync("/v1/sequences/a/next"))
        );
        var leader = (int)(await cluster.CreateApiClient(1).GetAsync("/v1/cluster")).BodyJson["leader"]!;
        var follower = (leader % 3) + 1;
        var removed = removesLeader ? leader : (follower % 3) + 1;
        var api = cluster.CreateApiClient(follower);

        var unknownMember = await RemoveAsync(9);
        Assert.Equal("rejected", unknownMember.ErrorCode);
        Assert.Contains("no member 9", unknownMember.BodyText, StringComparison.Ordinal);
        var ownRemoval = await RemoveAsync(follower);
        Assert.Equal("unavailable", ownRemoval.ErrorCode);
        Assert.Contains("its own removal", ownRemoval.BodyText, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NoContent, (await RemoveAsync(removed)).Status);
        var members = (await api.GetAsync("/v1/cluster")).BodyJson["members"]!.AsArray();
        Assert.Equal(Enumerable.Range(1, 3).Except([removed]), members.Select(entry => (int)entry!["id"]!));

        Task<TestHttpResponse> RemoveAsync(int id) =>
            cluster.Clock.RunUntilAsync(api.DeleteAsync($"/v1/cluster/members/{id}"));
    }

    [Fact]
    public async Task Leadership_can_be_transferred_to_a_replaced_member_and_away_from_it()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        await cluster.StopMemberAsync(3);
        Directory.Delete(cluster.MemberConfigEntries[2].Data, recursive: true);
        await PostToLeaderAsync("/v1/cluster/members/3/replace", "");
        await cluster.StartAllAsync();

        await PostToLeaderAsync(TransferLeaderUrlPath, """{"memberId":3}""");
        await PostToLeaderAsync(TransferLeaderUrlPath, """{"memberId":1}""");

        async Task PostToLeaderAsync(string path, string body)
        {
            var leader = cluster.CreateApiClient(await cluster.WaitForLeaderAsync());

            // A new leader accepts membership changes once it accepts commands.
            await cluster.Clock.RunUntilAsync(leader.PostAsync("/v1/sequences/ready/next"));
            var response = await cluster.Clock.RunUntilAsync(leader.SendAsync("POST", path, body));
            Assert.True(response.RawResponse.IsSuccessStatusCode, response.BodyText);
        }
    }

    [Theory]
    [InlineData("0.0.0.0", 1, 404)]
    [InlineData("[::]", 1, 404)]
    [InlineData("a", 300, 400)]
    public async Task Adding_a_member_at_an_impossible_address_is_rejected(string hostPart, int repetitions, int status)
    {
        var host = string.Concat(Enumerable.Repeat(hostPart, repetitions));
        var response = await member.Api.SendAsync(
            "POST",
            "/v1/cluster/members",
            $$"""{"peerAddress":"{{host}}:7412"}"""
        );
        Assert.Equal(status, (int)response.Status);
    }

    [Theory]
    [InlineData("{}", HttpStatusCode.Conflict, "rejected")]
    [InlineData("""{"memberId":1}""", HttpStatusCode.OK, null, """{"leader":1}""")]
    [InlineData(
        """{"memberId":2}""",
        HttpStatusCode.BadRequest,
        "invalid",
        "no member 2. Use one of these member IDs: 1."
    )]
    [InlineData("""{"memberId":"one"}""", HttpStatusCode.BadRequest, "invalid", "a whole number")]
    [InlineData("""{"memberId":0}""", HttpStatusCode.BadRequest, "invalid", "no member 0")]
    public async Task Single_member_cluster_accepts_only_a_transfer_to_itself(
        string body,
        HttpStatusCode status,
        string? code,
        string expectedText = ""
    )
    {
        var response = await member.Api.SendAsync("POST", TransferLeaderUrlPath, body);
        Assert.Equal((status, code), (response.Status, response.ErrorCode));
        Assert.Contains(expectedText, response.BodyText, StringComparison.Ordinal);
    }
}
