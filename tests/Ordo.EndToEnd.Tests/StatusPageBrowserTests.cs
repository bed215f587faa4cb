using Microsoft.Playwright;
using Ordo.Browser;
using Ordo.EndToEnd.Tests.Clusters;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests;

/// <summary>A member's pages and API as Chromium uses them.</summary>
public sealed class StatusPageBrowserTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task The_pages_of_a_secured_cluster_ask_for_a_token_once()
    {
        var page = await chromium.NewPageAsync();
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("next", "invoices");
        var token = (await cluster.PrintedAsync("access", "grant", "admin", "--admin", ""))[0];

        await page.GotoAsync($"http://{cluster.Member(1).Address}/");
        await Expect(page.Locator("#state")).ToHaveTextAsync("This cluster requires a token.");
        await EnterTokenAsync(page, "wrong");
        await Expect(page.Locator("#state")).ToHaveTextAsync("The token is not valid.");
        await EnterTokenAsync(page, token);
        await Expect(page.Locator("#sequences")).ToContainTextAsync("invoices");
        await Expect(page.Locator("#token")).ToBeHiddenAsync();

        await page.GetByRole(AriaRole.Link, new() { Name = "registers" }).ClickAsync();
        await Expect(page.Locator("#names option")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task A_page_of_another_origin_cannot_change_anything()
    {
        var page = await chromium.NewPageAsync();
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("topic", "publish", "news", "one");
        var port = cluster.Member(1).Port;

        // The health check at another name of the member serves as a foreign page without a content security policy.
        await page.GotoAsync($"http://foreign.localhost:{port}/health/live");
        foreach (var host in new[] { "127.0.0.1", "localhost", "0.0.0.0" })
        {
            await page.EvaluateAsync(
                """
                async api => {
                  const options = { mode: 'no-cors', referrerPolicy: 'no-referrer' };
                  await fetch(`${api}/sequences/burned/next`, { ...options, method: 'POST' }).catch(() => {});
                  await fetch(`${api}/topics/news/messages?as=mailer&from=1`, options).catch(() => {});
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
