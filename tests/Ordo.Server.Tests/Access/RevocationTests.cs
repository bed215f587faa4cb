using System.Net;
using Ordo.Server.Access;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Access;

public sealed class RevocationTests
{
    private const string Messages = "/v1/topics/news/messages";

    [Fact]
    public async Task A_long_poll_does_not_return_a_message_published_after_its_user_was_revoked()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        var admin = await GrantAsync(api, "root", "admin");
        var reader = await GrantAsync(api, "reader", "read", admin);
        await api.SendAsync("POST", Messages, "before", "text/plain", admin);

        // The poll stores the consumer's offset before it waits, which shows that it has been admitted.
        var poll = api.SendAsync("GET", $"{Messages}?as=mailer&from=2&wait=5m", headers: reader);
        await Until.TrueAsync("the poll is admitted", async () =>
            (await api.SendAsync("GET", "/v1/topics/news", headers: admin)).Text.Contains(
                "mailer",
                StringComparison.Ordinal
            )
        );
        await api.DeleteAsync("/v1/access/reader", admin);
        await api.SendAsync("POST", Messages, "after", "text/plain", admin);

        Assert.Equal(HttpStatusCode.Unauthorized, (await poll).Status);
    }

    /// <summary>Creates a user with a permission on all names, and returns that user's authorization header.</summary>
    private static async Task<(string, string)> GrantAsync(
        Api api,
        string user,
        string permission,
        params (string, string)[] headers
    )
    {
        var token = $"token-of-{user}";
        var hash = Convert.ToHexString(AccessGate.DigestOf(token));
        var response = await api.PutAsync(
            $"/v1/access/{user}",
            $$"""{"tokenSha256":"{{hash}}","{{permission}}":[""]}""",
            headers
        );
        Assert.Equal(HttpStatusCode.OK, response.Status);
        return ("Authorization", $"Bearer {token}");
    }
}
