using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Lab.Tests;

/// <summary>Tests the lab page in Chromium.</summary>
[Part(TestPart.Lab)]
[Kind(TestKind.Exclusive)]
public sealed partial class LabPageTests(ChromiumFixture chromium, LabServerFixture lab)
    : IClassFixture<ChromiumFixture>,
        IClassFixture<LabServerFixture>
{
    private const string InitialUrlFragment = "#seed=7&members=5";

    /// <summary>
    /// The lab's guided tours that demonstrate a deliberate bug. Each test case has the tour's name and the invariant
    /// that the bug violates.
    /// </summary>
    public static TheoryData<string, string> InjectedBugTourTestCases
    {
        get
        {
            using var tours = JsonDocument.Parse(
                File.ReadAllBytes(Path.Combine(Repository.Root, "tools/Ordo.Lab/wwwroot/tours.json"))
            );
            var bugTours = tours.RootElement.EnumerateArray().Where(tour => tour.TryGetProperty("bug", out _));
            return
            [
                .. bugTours.Select(tour =>
                    (
                        tour.GetProperty("name").GetString()!,
                        tour.GetProperty("steps").EnumerateArray().Last().GetProperty("invariant").GetString()!
                    )
                ),
            ];
        }
    }

    [Fact]
    public async Task IDs_continue_after_a_leader_kill_and_the_URL_reproduces_the_state()
    {
        var (page, browserErrors) = await OpenLabPageAsync(InitialUrlFragment);
        await page.GetByLabel("Speed").SelectOptionAsync("5");
        var leader = page.Locator("#members .leader");
        var killed = await leader.GetAttributeAsync("aria-label");
        await leader.ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Kill the process" }).ClickAsync();
        await Expect(page.Locator("#members .leader")).Not.ToHaveAttributeAsync("aria-label", killed!);
        var before = await GetLastIdOfOrdersSequenceAsync(page);
        await Eventually.TrueAsync("IDs resume", async () => await GetLastIdOfOrdersSequenceAsync(page) > before + 100);
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Expect(page.Locator("#invariants .violated")).ToHaveCountAsync(0);
        await AssertUrlReproducesStateAsync(page);
        browserErrors.AssertNoErrors();
    }

    [Fact]
    public async Task Rewinding_shows_past_state_and_an_action_there_starts_a_new_timeline()
    {
        var (page, browserErrors) = await OpenLabPageAsync($"{InitialUrlFragment}&do=kill-1@2,kill-2@18&at=32");
        await Expect(page.Locator("#members .down")).ToHaveCountAsync(2);
        await page.GetByLabel("Speed").SelectOptionAsync("5");
        foreach (var second in new[] { 5, 4, 12 })
        {
            await page.GetByLabel("Rewind").FillAsync($"{second}000");
            await Expect(page.Locator("#now")).ToHaveTextAsync($"{second}.000 s");
            await Expect(page.Locator("#members .down")).ToHaveCountAsync(1);
            await page.GetByRole(AriaRole.Button, new() { Name = "Line between 3 and 4" }).FocusAsync();
            await page.Keyboard.PressAsync("Enter");
            await Expect(page).ToHaveURLAsync(new Regex($"-3-4@{second}&at={second}\\.001&"));
            await page.GetByRole(AriaRole.Button, new() { Name = "Play" }).ClickAsync();
            await Eventually.TrueAsync("the simulation advances", async () =>
                await GetSimulatedSecondsAsync(page) > second + 12
            );
            await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        }

        await Expect(page.Locator("#members .down")).ToHaveCountAsync(1);
        await Expect(page.Locator("#invariants .violated")).ToHaveCountAsync(0);
        // This page resumed the simulation from a saved state. A new page with the same URL runs the simulation from
        // the start. Both pages must show the same state.
        await AssertUrlReproducesStateAsync(page);
        browserErrors.AssertNoErrors();
    }

    [Fact]
    public async Task Tour_prompts_for_a_prediction_and_shows_the_outcome()
    {
        var (page, browserErrors) = await OpenLabPageAsync(InitialUrlFragment);
        await page.GetByLabel("Tours").SelectOptionAsync("A leader dies");
        await page.GetByRole(AriaRole.Button, new() { Name = "Nothing more, until it is back" }).ClickAsync();
        await Expect(page.Locator(".verdict"))
            .ToHaveTextAsync("Not quite. The answer was: “One of the others leads within a moment”.");
        await Expect(page.Locator("#members .leader")).ToHaveAttributeAsync("aria-label", "Member 3, leader in term 2");
        await Expect(page.Locator("#members .down")).ToHaveCountAsync(1);
        // Answer the tour's next question. Its first answer button already has the keyboard focus.
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Restart the tour" })).ToBeVisibleAsync();
        browserErrors.AssertNoErrors();
    }

    [Theory]
    [MemberData(nameof(InjectedBugTourTestCases))]
    public async Task Injected_bug_violates_the_invariant_that_its_tour_names(string tour, string invariant)
    {
        var (page, browserErrors) = await OpenLabPageAsync(InitialUrlFragment);
        await page.GetByLabel("Tours").SelectOptionAsync(tour);
        // The timeout is long, because the lab must be rebuilt with the injected bug before the tour appears.
        await Expect(page.Locator("#tour-content button").First).ToBeVisibleAsync(new() { Timeout = 600_000 });
        while (await page.GetByRole(AriaRole.Button, new() { Name = "Restart the tour" }).CountAsync() == 0)
        {
            await Expect(page.Locator("#invariants .violated")).ToHaveCountAsync(0);
            await page.Locator("#tour-content button").First.ClickAsync();
            await Expect(page.Locator("#tour-content button").First).ToBeVisibleAsync();
        }

        await Expect(page.Locator("#invariants .violated")).ToHaveTextAsync(invariant);
        await Expect(page.Locator("#violation")).ToContainTextAsync("broken on purpose");
        browserErrors.AssertNoErrors();
    }

    [Fact]
    public async Task Dragging_between_members_creates_a_one_way_partition()
    {
        var (page, browserErrors) = await OpenLabPageAsync($"{InitialUrlFragment}&at=2");
        await Expect(page.Locator("#diagram")).ToBeVisibleAsync();
        var (from, to) = (await GetMemberScreenPositionAsync(page, 1), await GetMemberScreenPositionAsync(page, 3));
        await page.Mouse.MoveAsync(from.X, from.Y);
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(to.X, to.Y);
        await page.Mouse.UpAsync();
        await Expect(
                page.GetByRole(
                    AriaRole.Button,
                    new() { Name = "Line between 1 and 3: nothing from 1 reaches 3; reconnect it" }
                )
            )
            .ToHaveCountAsync(1);
        await Expect(page).ToHaveURLAsync(new Regex("do=mute-1-3@2&"));
        browserErrors.AssertNoErrors();
    }

    [Fact]
    public async Task Space_time_diagram_can_be_saved_as_SVG()
    {
        var (page, browserErrors) = await OpenLabPageAsync($"{InitialUrlFragment}&at=2");
        await Expect(page.Locator("#diagram")).ToBeVisibleAsync();
        var file = await page.RunAndWaitForDownloadAsync(() =>
            page.GetByRole(AriaRole.Button, new() { Name = "Save as SVG" }).ClickAsync()
        );
        var svg = XDocument.Load(await file.PathAsync());
        Assert.Contains(svg.Descendants(), element =>
            element.Name.LocalName == "line" && element.Attribute("marker-end") is not null
        );
        browserErrors.AssertNoErrors();
    }

    [Theory]
    [InlineData("#members=9", "Invalid member count 9")]
    [InlineData("#do=eat-1@2", "Invalid fault 'eat-1'")]
    public async Task Invalid_URL_fragment_shows_an_error(string fragment, string expectedError)
    {
        var (page, browserErrors) = await OpenLabPageAsync(fragment);
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync(expectedError);
        browserErrors.AssertNoErrors();
    }

    /// <summary>Asserts that the URL of a paused page reproduces the same state in a new page.</summary>
    private async Task AssertUrlReproducesStateAsync(IPage page)
    {
        await Eventually.TrueAsync("the URL contains the simulated time", async () =>
            page.Url.Contains($"&at={await GetSimulatedSecondsAsync(page)}&", StringComparison.Ordinal)
        );
        await page.Locator("#members .leader").ClickAsync();
        var state = await page.Locator("#member-state").InnerTextAsync();
        Assert.Matches("state [0-9a-f-]+ after [0-9]+ commands", state);
        var (secondPage, browserErrors) = await OpenLabPageAsync(new Uri(page.Url).Fragment);
        await Expect(secondPage.Locator("#diagram")).ToBeVisibleAsync(); // The replay has finished.
        await secondPage.Locator("#members .leader").ClickAsync();
        await Expect(secondPage.Locator("#member-state")).ToHaveTextAsync(state);
        browserErrors.AssertNoErrors();
    }

    private async Task<(IPage Page, BrowserErrorCollector BrowserErrors)> OpenLabPageAsync(string fragment)
    {
        var page = await chromium.NewPageAsync();
        var browserErrors = new BrowserErrorCollector(page);
        await page.GotoAsync(lab.BaseUrl + fragment);
        return (page, browserErrors);
    }

    private static async Task<(float X, float Y)> GetMemberScreenPositionAsync(IPage page, int member)
    {
        var box = (await page.Locator("#members circle").Nth(member - 1).BoundingBoxAsync())!;
        return (box.X + (box.Width / 2), box.Y + (box.Height / 2));
    }

    private static async Task<int> GetLastIdOfOrdersSequenceAsync(IPage page) =>
        int.Parse(
            OrdersSequenceIdRegex().Match(await page.Locator("#last-ids").InnerTextAsync()).Groups["id"].Value,
            CultureInfo.InvariantCulture
        );

    private static async Task<double> GetSimulatedSecondsAsync(IPage page) =>
        double.Parse((await page.Locator("#now").InnerTextAsync()).Split(' ')[0], CultureInfo.InvariantCulture);

    [GeneratedRegex("orders (?<id>[0-9]+)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex OrdersSequenceIdRegex();
}
