using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;

namespace Ordo.Server.Tests.Http;

/// <summary>An operator has another member lead.</summary>
public sealed class TransferTests
{
    private const string Path = "/v1/cluster/transfer-leader";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Leadership_goes_to_whom_it_is_given_by_the_one_who_has_it()
    {
        await using var cluster = new Hosting.Cluster(3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartAsync));
        await cluster.Api(1).PostAsync("/v1/sequences/a/next");
        var leader = (int)(await cluster.Api(1).GetAsync("/v1/cluster")).Json["leader"]!;
        var (other, third) = ((leader % 3) + 1, ((leader + 1) % 3) + 1);

        var refused = await cluster.Api(other).SendAsync("POST", Path, "{}");
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "not-leader"), (refused.Status, refused.Code));
        var given = await cluster.Api(leader).SendAsync("POST", Path, $$"""{"to":{{other}}}""");
        Assert.Equal((HttpStatusCode.OK, $$"""{"leader":{{other}}}"""), (given.Status, given.Text));
        Assert.Equal(HttpStatusCode.OK, (await cluster.Api(leader).PostAsync("/v1/sequences/a/next")).Status);

        using var channel = GrpcChannel.ForAddress(cluster.Api(other).Address);
        var calls = new Protocol.V1.Cluster.ClusterClient(channel);
        Assert.Equal(
            (uint)third,
            (
                await calls.TransferLeaderAsync(
                    new TransferLeaderRequest { To = (uint)third },
                    cancellationToken: Cancellation
                )
            ).Leader
        );
        Assert.Equal(
            StatusCode.Unavailable,
            (
                await Assert.ThrowsAsync<RpcException>(() =>
                    calls
                        .TransferLeaderAsync(new TransferLeaderRequest(), cancellationToken: Cancellation)
                        .ResponseAsync
                )
            ).StatusCode
        );
    }

    [Fact]
    public async Task Leadership_can_be_transferred_to_a_replaced_member_and_away_from_it()
    {
        await using var cluster = new Hosting.Cluster(3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartAsync));
        Hosting.Api[] members = [cluster.Api(1), cluster.Api(2), cluster.Api(3)];
        await cluster.StopAsync(3);
        Directory.Delete(cluster.Members[2].Data, recursive: true);
        await UntilAcceptedAsync(members[..2], "/v1/cluster/members", """{"replace":3}""");
        await cluster.StartAsync(3);

        await UntilAcceptedAsync(members, Path, """{"to":3}""");
        await UntilAcceptedAsync(members, Path, """{"to":1}""");
    }

    [Theory]
    [InlineData("0.0.0.0", 1)]
    [InlineData("[::]", 1)]
    [InlineData("a", 300)]
    public async Task Adding_a_member_at_an_impossible_address_is_rejected(string hostPart, int repetitions)
    {
        await using var cluster = new Hosting.Cluster(1);
        await cluster.StartAsync(1);
        var host = string.Concat(Enumerable.Repeat(hostPart, repetitions));
        var response = await cluster.Api(1).SendAsync("POST", "/v1/cluster/members", $$"""{"add":"{{host}}:7412"}""");
        Assert.Equal(HttpStatusCode.Conflict, response.Status);
    }

    [Theory]
    [InlineData("{}", HttpStatusCode.Conflict, "No other member has taken over")]
    [InlineData("""{"to":1}""", HttpStatusCode.OK, """{"leader":1}""")]
    [InlineData("""{"to":2}""", HttpStatusCode.BadRequest, "There is no member 2; the cluster has 1.")]
    [InlineData("""{"to":"one"}""", HttpStatusCode.BadRequest, "The body is")]
    public async Task What_cannot_be_is_told(string body, HttpStatusCode status, string told)
    {
        await using var cluster = new Hosting.Cluster(1);
        await cluster.StartAsync(1);
        await cluster.Api(1).PostAsync("/v1/sequences/a/next");
        var answer = await cluster.Api(1).SendAsync("POST", Path, body);
        Assert.Equal(status, answer.Status);
        Assert.Contains(told, answer.Text, StringComparison.Ordinal);
    }

    /// <summary>Sends a request to the members in turn until the leader accepts it.</summary>
    private static Task UntilAcceptedAsync(Hosting.Api[] members, string path, string body)
    {
        var attempt = 0;
        return Until.TrueAsync($"{path} accepts {body}", async () =>
            (await members[attempt++ % members.Length].SendAsync("POST", path, body)).Status == HttpStatusCode.OK
        );
    }
}
