using System.Net;
using System.Security.Cryptography;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class CheckpointRoutesTests
{
    private const int Bytes = 1_500_000; // Three parts, the last one not full.

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task A_checkpoint_comes_back_as_it_was_saved_and_stands_for_messages_that_go(string version)
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        using var client = new HttpClient
        {
            DefaultRequestVersion = new Version(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            BaseAddress = cluster.Api(1).Address,
        };
        var api = new Api(client);
        await api.PutAsync("/v1/topics/state", """{"maxMessages":2}""");
        await api.SendAsync("POST", "/v1/topics/state/messages?lines=true", "1\n2\n3");
        Assert.Equal("no-checkpoint", (await api.GetAsync("/v1/topics/state/checkpoint")).Code);

        var saved = RandomNumberGenerator.GetBytes(Bytes);
        Assert.Equal(HttpStatusCode.NoContent, await SaveAsync(client, "state", 2, saved));
        using var loaded = await client.GetAsync("/v1/topics/state/checkpoint", TestContext.Current.CancellationToken);
        Assert.Equal("2", Assert.Single(loaded.Headers.GetValues("Ordo-Offset")));
        Assert.Equal(saved, await loaded.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
        Assert.Equal(HttpStatusCode.Conflict, await SaveAsync(client, "state", 1, []));
        Assert.Equal(HttpStatusCode.NotFound, await SaveAsync(client, "state", 4, []));
        Assert.Equal(HttpStatusCode.NoContent, await SaveAsync(client, "state", 3, []));

        var gone = await api.GetAsync("/v1/topics/state/messages?from=1");
        Assert.Equal(
            "The topic 'state' no longer has these messages. Load the checkpoint of offset 3, and go on from offset 4.",
            (string?)gone.Json["detail"]
        );
    }

    [Fact]
    public async Task What_is_no_checkpoint_is_refused()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        using var handler = new SocketsHttpHandler { Expect100ContinueTimeout = Until.Limit };
        using var client = new HttpClient(handler) { BaseAddress = cluster.Api(1).Address };
        Assert.Equal(HttpStatusCode.NotFound, await SaveAsync(client, "unknown", 1, [1]));
        Assert.Equal("unknown-topic", (await cluster.Api(1).GetAsync("/v1/topics/unknown/checkpoint")).Code);
        await cluster.Api(1).PutAsync("/v1/topics/full", "{}");

        // Kestrel drains a rejected body for only 5 seconds, so the client waits for the response before sending it.
        client.DefaultRequestHeaders.ExpectContinue = true;
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            await SaveAsync(client, "full", 1, new byte[(64 * 1024 * 1024) + 1])
        );
    }

    private static async Task<HttpStatusCode> SaveAsync(HttpClient client, string topic, long offset, byte[] bytes)
    {
        using var content = new ByteArrayContent(bytes);
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/v1/topics/{topic}/checkpoint?offset={offset}")
        {
            Content = content,
            Version = client.DefaultRequestVersion,
            VersionPolicy = client.DefaultVersionPolicy,
        };
        using var answer = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return answer.StatusCode;
    }
}
