using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Olympics.Tests;

/// <summary>The pages as Chromium shows them, of servers that one command has started.</summary>
[Tier(TestTier.Integration)]
public sealed class ScoreboardPageTests(Chromium chromium, OneCommand games)
    : IClassFixture<Chromium>,
        IClassFixture<OneCommand>
{
    [Fact]
    public async Task The_page_switches_to_another_front_end_when_its_own_is_killed()
    {
        var (page, complaints) = await OpenAsync("");
        complaints.MayLoseServer = true;
        await Expect(page.Locator("#state")).ToHaveTextAsync($"live from {games.FrontEnd(0)}");
        await page.GetByRole(AriaRole.Button, new() { Name = "Kill Front-end 0" }).ClickAsync();
        await Expect(page.Locator("#state")).ToHaveTextAsync($"live from {games.FrontEnd(1)}");
        await Until.TrueAsync("a score is set", async () =>
            $"{(await games.AskAsync(1, $"setScore/Luge/3/4711/{RunningGames.Secret}"))?["response"]}" == "success"
        );
        await Expect(page.Locator("#scores")).ToContainTextAsync("4711");
        await page.GetByRole(AriaRole.Button, new() { Name = "Start Front-end 0" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Kill Front-end 0" })).ToBeVisibleAsync();
        complaints.None();
    }

    [Fact]
    public async Task Cacofonix_signs_in_and_changes_what_others_see()
    {
        var (board, _) = await OpenAsync("");
        var (page, complaints) = await OpenAsync("cacofonix");
        await page.GetByLabel("Your secret").FillAsync("guess");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#result")).ToHaveTextAsync("That is not the secret.");
        await page.GetByLabel("Your secret").FillAsync(RunningGames.Secret);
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
        complaints.None();
    }

    [Fact]
    public async Task Requests_stand_in_one_order_on_the_page()
    {
        var (page, complaints) = await OpenAsync("");
        await page.GetByRole(AriaRole.Button, new() { Name = "Send requests" }).ClickAsync();
        await Expect(page.Locator("#order-0 li")).ToHaveCountAsync(40);
        await page.GetByRole(AriaRole.Button, new() { Name = "Send requests" }).ClickAsync();
        await Until.TrueAsync("both orders have all requests", async () =>
            await page.Locator("#order-0 .count").InnerTextAsync()
            == $"{await page.Locator("#order-1 .count").InnerTextAsync()}, by which the raffle goes"
        );
        complaints.None();
    }

    [Fact]
    public async Task The_pages_can_be_used_before_the_first_update_arrives()
    {
        var page = await chromium.NewPageAsync();
        var complaints = new Complaints(page) { MayLoseServer = true };
        await page.Clock.InstallAsync();
        await page.RouteAsync("**/watch/*", route => route.AbortAsync());

        await page.GotoAsync($"http://{games.FrontEnd(0)}/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Send requests" }).ClickAsync();
        await page.Clock.RunForAsync(100); // Long enough for the timer that sends the requests.

        await page.GotoAsync($"http://{games.FrontEnd(0)}/cacofonix");
        await page.GetByLabel("Your secret").FillAsync(RunningGames.Secret);
        await page.RunAndWaitForResponseAsync(() => page.Keyboard.PressAsync("Enter"), "**/signIn/*");
        await page.UnrouteAllAsync();
        await Expect(page.Locator("#result")).ToHaveTextAsync("Signed in.");
        complaints.None();
    }

    [Theory]
    [InlineData("http://elsewhere.example:10000")]
    [InlineData("null")]
    public async Task Only_a_page_of_the_games_may_kill_a_server(string origin)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            $"http://{games.FrontEnd(0)}/server/kill/{games.FrontEnd(1)}"
        );
        request.Headers.Add("Origin", origin);
        using var answer = await http.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(403, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site", "cross-site")]
    [InlineData("User-Agent", "Mozilla/5.0 (like Gecko)")]
    [InlineData("Host", "elsewhere.example")]
    public async Task A_foreign_page_cannot_set_a_score_with_a_GET_request(string header, string value)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add(header, value);
        var url = new Uri($"http://{games.FrontEnd(0)}/setScore/Luge/1/2/{RunningGames.Secret}");
        using var response = await http.GetAsync(url, TestContext.Current.CancellationToken);
        Assert.Equal(403, (int)response.StatusCode);
    }

    private async Task<(IPage Page, Complaints Complaints)> OpenAsync(string path)
    {
        var page = await chromium.NewPageAsync();
        var complaints = new Complaints(page);
        await page.GotoAsync($"http://{games.FrontEnd(0)}/{path}");
        return (page, complaints);
    }
}
