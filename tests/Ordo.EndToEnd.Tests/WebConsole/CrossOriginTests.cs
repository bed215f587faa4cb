using Ordo.Browser;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Tests that a page of another site cannot use a member's API.</summary>
public sealed class CrossOriginTests(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>
{
    [Fact]
    public async Task Cross_origin_page_cannot_change_state()
    {
        var page = await chromium.NewPageAsync();
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var port = cluster.GetMemberClient(1).ApiPort;

        // The test needs a page from another origin that has no content security policy. The member's health endpoint,
        // opened under a different host name, serves as that page.
        await page.GotoAsync($"http://foreign.localhost:{port}/health/live");
        foreach (var host in new[] { "127.0.0.1", "localhost", "0.0.0.0" })
        {
            await page.EvaluateAsync(
                """
                async api => {
                  const options = { method: 'POST', mode: 'no-cors', referrerPolicy: 'no-referrer' };
                  await fetch(`${api}/sequences/burned/next`, options).catch(() => {});
                  await fetch(`${api}/topics/news/messages`, options).catch(() => {});
                }
                """,
                $"http://{host}:{port}/v1"
            );
        }

        Assert.DoesNotContain("burned", await GetAsync("/v1/sequences"), StringComparison.Ordinal);
        Assert.DoesNotContain("news", await GetAsync("/v1/topics"), StringComparison.Ordinal);

        async Task<string> GetAsync(string path) =>
            await (await page.APIRequest.GetAsync($"http://127.0.0.1:{port}{path}")).TextAsync();
    }
}
