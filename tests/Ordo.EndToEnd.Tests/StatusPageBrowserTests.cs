using Microsoft.Playwright;
using Ordo.Browser;
using Ordo.EndToEnd.Tests.Clusters;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests a member's web pages and HTTP API from Chromium.</summary>
public sealed class StatusPageBrowserTests(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>
{
    [Fact]
    public async Task Pages_of_a_secured_cluster_prompt_for_a_token_once()
    {
        var page = await chromium.NewPageAsync();
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices");
        var token = (await cluster.RunOrdoAndGetOutputAsync("access", "grant", "admin", "--admin", ""))[0];

        await page.GotoAsync($"http://{cluster.GetMemberClient(1).ApiAddress}/");
        await Expect(page.Locator("#state")).ToHaveTextAsync("This cluster requires a token.");
        await EnterTokenAsync(page, "wrong");
        await Expect(page.Locator("#state")).ToHaveTextAsync("The token is not valid.");
        await EnterTokenAsync(page, token);
        await Expect(page.Locator("#sequences")).ToContainTextAsync("invoices");
        await Expect(page.Locator("#token")).ToBeHiddenAsync();

        await page.GetByRole(AriaRole.Link, new() { Name = "registers" }).ClickAsync();
        await Expect(page.Locator("#sequence-names option")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task Cross_origin_page_cannot_change_state()
    {
        var page = await chromium.NewPageAsync();
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("topic", "publish", "news", "one");
        var port = cluster.GetMemberClient(1).ApiPort;

        // The test needs a page from another origin that has no content security policy. The member's health endpoint,
        // opened under a different host name, serves as that page.
        await page.GotoAsync($"http://foreign.localhost:{port}/health/live");
        foreach (var host in new[] { "127.0.0.1", "localhost", "0.0.0.0" })
        {
            await page.EvaluateAsync(
                """
                async api => {
                  const options = { mode: 'no-cors', referrerPolicy: 'no-referrer' };
                  await fetch(`${api}/sequences/burned/next`, { ...options, method: 'POST' }).catch(() => {});
                  await fetch(`${api}/topics/news/messages?consumer=mailer&from=1`, options).catch(() => {});
                }
                """,
                $"http://{host}:{port}/v1"
            );
        }

        Assert.DoesNotContain("burned", await GetAsync("/v1/sequences"), StringComparison.Ordinal);
        Assert.DoesNotContain("mailer", await GetAsync("/v1/topics/news"), StringComparison.Ordinal);

        async Task<string> GetAsync(string path) =>
            await (await page.APIRequest.GetAsync($"http://127.0.0.1:{port}{path}")).TextAsync();
    }

    private static async Task EnterTokenAsync(IPage page, string token)
    {
        await page.GetByLabel("Access token").FillAsync(token);
        await page.Keyboard.PressAsync("Enter");
    }
}
