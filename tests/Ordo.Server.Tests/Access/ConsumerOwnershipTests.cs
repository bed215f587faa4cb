using System.Net;
using Ordo.Client;
using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;

namespace Ordo.Server.Tests.Access;

public sealed class ConsumerOwnershipTests
{
    [Fact]
    public async Task Reading_as_the_consumer_of_another_user_fails_and_skips_no_message()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var admin = await CreateUserAndGetAuthHeaderAsync(api, "root", "admin");
        var owner = await CreateUserAndGetAuthHeaderAsync(api, "owner", "read", admin);
        await CreateUserAndGetAuthHeaderAsync(api, "other", "read", admin);
        await api.SendAsync("POST", "/v1/topics/news/messages", "hello", "text/plain", admin);
        var firstRead = await api.SendAsync("GET", "/v1/topics/news/messages?consumer=mailer", headers: owner);
        Assert.Equal(HttpStatusCode.OK, firstRead.Status);
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [api.BaseAddress.Authority],
                Token = "token-of-other",
                Timeout = Eventually.DefaultTimeout,
            }
        );
        var topic = client.GetTopic("news");
        using var timeout = new CancellationTokenSource(Eventually.DefaultTimeout);

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await topic.ReadAsync("mailer", timeout.Token).CountAsync(timeout.Token)
        );

        Assert.Equal(OrdoErrorCode.Forbidden, rejection.ErrorCode);
        Assert.Contains("belongs to another user", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await topic.GetAsync(cancellationToken: timeout.Token))!.ConsumerOffsets["mailer"]);
    }
}
