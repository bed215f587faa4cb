using System.Net;
using Grpc.Net.Client;
using Ordo.Protocol.V1;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests leadership transfers that an operator requests.</summary>
public sealed class LeadershipTransferTests
{
    private const string TransferLeaderUrlPath = "/v1/cluster/transfer-leader";

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Any_member_transfers_leadership_to_the_requested_member()
    {
        await using var cluster = Hosting.TestCluster.CreateWithStableLeader(3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartMemberAsync));
        await cluster.CreateApiClient(1).PostAsync("/v1/sequences/a/next");
        var leader = (int)(await cluster.CreateApiClient(1).GetAsync("/v1/cluster")).BodyJson["leader"]!;
        var (other, third) = ((leader % 3) + 1, ((leader + 1) % 3) + 1);

        await cluster.CreateApiClient(third).PostAsync("/v1/sequences/a/next");
        var transferred = await cluster
            .CreateApiClient(third)
            .SendAsync("POST", TransferLeaderUrlPath, $$"""{"to":{{other}}}""");
        Assert.Equal((HttpStatusCode.OK, $$"""{"leader":{{other}}}"""), (transferred.Status, transferred.BodyText));
        Assert.Equal(
            HttpStatusCode.OK,
            (await cluster.CreateApiClient(leader).PostAsync("/v1/sequences/a/next")).Status
        );

        using var channel = GrpcChannel.ForAddress(cluster.CreateApiClient(other).BaseAddress);
        var client = new Protocol.V1.Cluster.ClusterClient(channel);
        Assert.Equal(
            (uint)third,
            (
                await client.TransferLeaderAsync(
                    new TransferLeaderRequest { To = (uint)third },
                    cancellationToken: TestCancellationToken
                )
            ).Leader
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Follower_forwards_the_removal_of_another_member_and_then_shows_it(bool removesLeader)
    {
        await using var cluster = Hosting.TestCluster.CreateWithStableLeader(3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartMemberAsync));
        await Task.WhenAll(
            Enumerable.Range(1, 3).Select(id => cluster.CreateApiClient(id).PostAsync("/v1/sequences/a/next"))
        );
        var leader = (int)(await cluster.CreateApiClient(1).GetAsync("/v1/cluster")).BodyJson["leader"]!;
        var follower = (leader % 3) + 1;
        var removed = removesLeader ? leader : (follower % 3) + 1;
        var api = cluster.CreateApiClient(follower);

        Assert.Contains("There is no member 9", await RemoveAsync(9), StringComparison.Ordinal);
        Assert.Contains("its own removal", await RemoveAsync(follower), StringComparison.Ordinal);
        Assert.Equal($$"""{"member":{{removed}}}""", await RemoveAsync(removed));
        var members = (await api.GetAsync("/v1/cluster")).BodyJson["members"]!.AsArray();
        Assert.Equal(Enumerable.Range(1, 3).Except([removed]), members.Select(member => (int)member!["id"]!));

        async Task<string> RemoveAsync(int id) =>
            (await api.SendAsync("POST", "/v1/cluster/members", $$"""{"remove":{{id}}}""")).BodyText;
    }

    [Fact]
    public async Task Leadership_can_be_transferred_to_a_replaced_member_and_away_from_it()
    {
        await using var cluster = new Hosting.TestCluster(3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartMemberAsync));
        Hosting.TestApiClient[] members =
        [
            cluster.CreateApiClient(1),
            cluster.CreateApiClient(2),
            cluster.CreateApiClient(3),
        ];
        await cluster.StopMemberAsync(3);
        Directory.Delete(cluster.MemberConfigEntries[2].Data, recursive: true);
        await PostUntilAcceptedAsync(members[..2], "/v1/cluster/members", """{"replace":3}""");
        await cluster.StartMemberAsync(3);

        await PostUntilAcceptedAsync(members, TransferLeaderUrlPath, """{"to":3}""");
        await PostUntilAcceptedAsync(members, TransferLeaderUrlPath, """{"to":1}""");
    }

    [Theory]
    [InlineData("0.0.0.0", 1, 409)]
    [InlineData("[::]", 1, 409)]
    [InlineData("a", 300, 400)]
    public async Task Adding_a_member_at_an_impossible_address_is_rejected(string hostPart, int repetitions, int status)
    {
        await using var cluster = new Hosting.TestCluster(1);
        await cluster.StartMemberAsync(1);
        var host = string.Concat(Enumerable.Repeat(hostPart, repetitions));
        var response = await cluster
            .CreateApiClient(1)
            .SendAsync("POST", "/v1/cluster/members", $$"""{"add":"{{host}}:7412"}""");
        Assert.Equal(status, (int)response.Status);
    }

    [Theory]
    [InlineData("{}", HttpStatusCode.Conflict, "No other member has taken over")]
    [InlineData("""{"to":1}""", HttpStatusCode.OK, """{"leader":1}""")]
    [InlineData("""{"to":2}""", HttpStatusCode.BadRequest, "There is no member 2. Use one of these member IDs: 1.")]
    [InlineData("""{"to":"one"}""", HttpStatusCode.BadRequest, "Use a whole number from 1 to 255.")]
    public async Task Single_member_cluster_accepts_only_a_transfer_to_itself(
        string body,
        HttpStatusCode status,
        string expectedText
    )
    {
        await using var cluster = new Hosting.TestCluster(1);
        await cluster.StartMemberAsync(1);
        await cluster.CreateApiClient(1).PostAsync("/v1/sequences/a/next");
        var response = await cluster.CreateApiClient(1).SendAsync("POST", TransferLeaderUrlPath, body);
        Assert.Equal(status, response.Status);
        Assert.Contains(expectedText, response.BodyText, StringComparison.Ordinal);
    }

    /// <summary>Sends a request to the members in turn until the leader accepts it.</summary>
    private static Task PostUntilAcceptedAsync(Hosting.TestApiClient[] members, string path, string body)
    {
        var attempt = 0;
        return Eventually.TrueAsync($"{path} accepts {body}", async () =>
            (await members[attempt++ % members.Length].SendAsync("POST", path, body)).Status == HttpStatusCode.OK
        );
    }
}
