using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests the web pages of <c>ordo systems olympics up</c> in Chromium.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class ScoreboardPageTests(ChromiumFixture chromium, OlympicsUpCommandFixture olympics)
    : IClassFixture<ChromiumFixture>,
        IClassFixture<OlympicsUpCommandFixture>
{
    [Fact]
    public async Task The_page_switches_to_another_front_end_when_its_own_is_killed()
    {
        var (page, browserErrors) = await OpenPageAsync("");
        browserErrors.IgnoreNetworkErrors = true;
        await Expect(page.Locator("#state")).ToHaveTextAsync($"live from {olympics.GetFrontEndAddress(0)}");
        await page.GetByRole(AriaRole.Button, new() { Name = "Kill Front end 0" }).ClickAsync();
        await Expect(page.Locator("#state")).ToHaveTextAsync($"live from {olympics.GetFrontEndAddress(1)}");
        await Eventually.TrueAsync("a score is set", async () =>
            $"{(await olympics.CallFrontEndAsync(1, $"setScore/Luge/3/4711/{OlympicsClusterFixture.ScoreUpdateSecret}"))?["response"]}"
            == "success"
        );
        await Expect(page.Locator("#scores")).ToContainTextAsync("4711");
        await page.GetByRole(AriaRole.Button, new() { Name = "Start Front end 0" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Kill Front end 0" })).ToBeVisibleAsync();
        browserErrors.AssertNoErrors();
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Updates_from_the_score_entry_page_appear_on_the_scoreboard()
    {
        var (board, _) = await OpenPageAsync("");
        var (page, browserErrors) = await OpenPageAsync("cacofonix");
        await page.GetByLabel("Your secret").FillAsync("guess");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#result")).ToHaveTextAsync("Incorrect secret.");
        await page.GetByLabel("Your secret").FillAsync(OlympicsClusterFixture.ScoreUpdateSecret);
        await page.Keyboard.PressAsync("Enter");
        await page.GetByRole(AriaRole.Button, new() { Name = "Silver for Rome" }).ClickAsync();
        await Expect(page.Locator("#result")).ToHaveTextAsync("Silver for Rome.");
        await Expect(board.Locator("#medals tbody tr").Nth(1)).ToHaveTextAsync("Rome010");
        var curling = page.Locator("form", new() { HasText = "Stone Curling" });
        await curling.GetByLabel("Gaul").FillAsync("12");
        await curling.GetByLabel("Rome").FillAsync("5");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#result")).ToHaveTextAsync("Stone Curling: Gaul 12, Rome 5.");
        await Expect(board.Locator("#scores tbody tr").Nth(1)).ToHaveTextAsync("Stone Curling125");
        browserErrors.AssertNoErrors();
    }

    [Fact]
    public async Task Page_shows_the_order_of_the_requests()
    {
        var (page, browserErrors) = await OpenPageAsync("");
        await page.GetByRole(AriaRole.Button, new() { Name = "Send requests" }).ClickAsync();
        await Expect(page.Locator("#order li")).ToHaveCountAsync(40);
        await page.GetByRole(AriaRole.Button, new() { Name = "Send requests" }).ClickAsync();
        browserErrors.AssertNoErrors();
    }

    [Fact]
    public async Task The_pages_can_be_used_before_the_first_update_arrives()
    {
        var page = await chromium.NewPageAsync();
        var browserErrors = new BrowserErrorCollector(page) { IgnoreNetworkErrors = true };
        await page.Clock.InstallAsync();
        await page.RouteAsync("**/watch/*", route => route.AbortAsync());

        await page.GotoAsync($"http://{olympics.GetFrontEndAddress(0)}/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Send requests" }).ClickAsync();
        // The page sends the requests from a timer. Advance the clock by 100 ms so that the timer fires.
        await page.Clock.RunForAsync(100);

        await page.GotoAsync($"http://{olympics.GetFrontEndAddress(0)}/cacofonix");
        await page.GetByLabel("Your secret").FillAsync(OlympicsClusterFixture.ScoreUpdateSecret);
        await page.RunAndWaitForResponseAsync(() => page.Keyboard.PressAsync("Enter"), "**/signIn/*");
        await page.UnrouteAllAsync();
        await Expect(page.Locator("#result")).ToHaveTextAsync("Signed in.");
        browserErrors.AssertNoErrors();
    }

    [Theory]
    [InlineData("http://elsewhere.example:10000")]
    [InlineData("null")]
    public async Task Kill_request_from_another_origin_is_rejected(string origin)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            $"http://{olympics.GetFrontEndAddress(0)}/server/kill/{olympics.GetFrontEndAddress(1)}"
        );
        request.Headers.Add("Origin", origin);
        using var response = await http.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(403, (int)response.StatusCode);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site", "cross-site")]
    [InlineData("User-Agent", "Mozilla/5.0 (like Gecko)")]
    [InlineData("Host", "elsewhere.example")]
    public async Task Cross_site_GET_request_cannot_set_a_score(string header, string value)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add(header, value);
        var url = new Uri(
            $"http://{olympics.GetFrontEndAddress(0)}/setScore/Luge/1/2/{OlympicsClusterFixture.ScoreUpdateSecret}"
        );
        using var response = await http.GetAsync(url, TestContext.Current.CancellationToken);
        Assert.Equal(403, (int)response.StatusCode);
    }

    private async Task<(IPage Page, BrowserErrorCollector BrowserErrors)> OpenPageAsync(string path)
    {
        var page = await chromium.NewPageAsync();
        var browserErrors = new BrowserErrorCollector(page);

        // On a busy machine, the page's timeout would make it leave a working front end. A kill needs no timeout.
        await page.AddInitScriptAsync("AbortSignal.timeout = () => new AbortController().signal");
        await page.GotoAsync($"http://{olympics.GetFrontEndAddress(0)}/{path}");
        return (page, browserErrors);
    }
}
