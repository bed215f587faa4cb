using System.Net;
using System.Security.Cryptography;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class CheckpointEndpointsTests
{
    // A checkpoint of this size is stored as two full parts and one shorter part.
    private const int CheckpointSizeInBytes = 1_500_000;

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Checkpoint_round_trips_and_replaces_trimmed_messages(string version)
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var client = new HttpClient
        {
            DefaultRequestVersion = new Version(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            BaseAddress = cluster.CreateApiClient(1).BaseAddress,
        };
        var api = new TestApiClient(client);
        await api.PutAsync("/v1/topics/state", """{"retention":{"maxMessages":2}}""");
        await api.PublishBatchAsync("/v1/topics/state", "1", "2", "3");
        Assert.Equal("not-found", (await api.GetAsync("/v1/topics/state/checkpoint")).ErrorCode);

        Assert.Equal("rejected", (await api.PutAsync("/v1/topics/state/checkpoint?offset=2", "state")).ErrorCode);
        await api.SendAsync("PATCH", "/v1/topics/state?requireCheckpoint=true");

        var saved = RandomNumberGenerator.GetBytes(CheckpointSizeInBytes);
        Assert.Equal(HttpStatusCode.NoContent, await SaveCheckpointAsync(client, "state", 2, saved));
        using var loaded = await client.GetAsync("/v1/topics/state/checkpoint", TestContext.Current.CancellationToken);
        Assert.Equal("2", Assert.Single(loaded.Headers.GetValues("Ordo-Offset")));
        Assert.Equal(saved, await loaded.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
        Assert.Equal(HttpStatusCode.Conflict, await SaveCheckpointAsync(client, "state", 1, [1]));
        Assert.Equal(HttpStatusCode.NotFound, await SaveCheckpointAsync(client, "state", 4, [1]));
        Assert.Equal(HttpStatusCode.NoContent, await SaveCheckpointAsync(client, "state", 3, [1]));

        var outOfRange = await api.GetAsync("/v1/topics/state/messages?offset=1");
        Assert.Equal("offset-out-of-range", outOfRange.ErrorCode);
        Assert.Equal(
            "The topic 'state' no longer has the messages at the requested offset. Load the checkpoint at offset "
                + "3, and continue from offset 4.",
            (string?)outOfRange.BodyJson["detail"]
        );
    }

    [Fact]
    public async Task Rejects_a_checkpoint_that_is_too_large_or_for_an_unknown_topic()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var handler = new SocketsHttpHandler { Expect100ContinueTimeout = Eventually.DefaultTimeout };
        using var client = new HttpClient(handler) { BaseAddress = cluster.CreateApiClient(1).BaseAddress };
        Assert.Equal(HttpStatusCode.NotFound, await SaveCheckpointAsync(client, "unknown", 1, [1]));
        Assert.Equal(
            "topic-not-found",
            (await cluster.CreateApiClient(1).GetAsync("/v1/topics/unknown/checkpoint")).ErrorCode
        );
        await cluster.CreateApiClient(1).PutAsync("/v1/topics/full?requireCheckpoint=true", "{}");

        // After rejecting a request, Kestrel keeps reading its body for only 5 seconds. With "Expect: 100-continue",
        // the client receives the rejection before it sends the body.
        client.DefaultRequestHeaders.ExpectContinue = true;
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            await SaveCheckpointAsync(client, "full", 1, new byte[(64 * 1024 * 1024) + 1])
        );
    }

    private static async Task<HttpStatusCode> SaveCheckpointAsync(
        HttpClient client,
        string topic,
        long offset,
        byte[] bytes
    )
    {
        using var content = new ByteArrayContent(bytes);
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/v1/topics/{topic}/checkpoint?offset={offset}")
        {
            Content = content,
            Version = client.DefaultRequestVersion,
            VersionPolicy = client.DefaultVersionPolicy,
        };
        using var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }
}
