using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Lab.Tests;

/// <summary>The lab as Chromium shows it.</summary>
[Tier(TestTier.All)]
public sealed partial class LabPageTests(Chromium chromium, LabServer lab)
    : IClassFixture<Chromium>,
        IClassFixture<LabServer>
{
    private const string Start = "#seed=7&members=5";

    /// <summary>Tours of machines with a planted defect, and the lamp that goes out.</summary>
    public static TheoryData<string, string> BrokenMachines
    {
        get
        {
            using var tours = JsonDocument.Parse(
                File.ReadAllBytes(Path.Combine(Repository.Root, "tools/Ordo.Lab/wwwroot/tours.json"))
            );
            var broken = tours.RootElement.EnumerateArray().Where(tour => tour.TryGetProperty("defect", out _));
            return
            [
                .. broken.Select(tour =>
                    (
                        tour.GetProperty("name").GetString()!,
                        tour.GetProperty("steps").EnumerateArray().Last().GetProperty("lamp").GetString()!
                    )
                ),
            ];
        }
    }

    [Fact]
    public async Task Ids_go_on_without_a_gap_when_the_leader_is_killed_and_the_address_brings_the_moment_back()
    {
        var (page, complaints) = await OpenAsync(Start);
        await page.GetByLabel("Speed").SelectOptionAsync("5");
        var leader = page.Locator("#members .leader");
        var killed = await leader.GetAttributeAsync("aria-label");
        await leader.ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Kill the process" }).ClickAsync();
        await Expect(page.Locator("#members .leader")).Not.ToHaveAttributeAsync("aria-label", killed!);
        var before = await LastOrderAsync(page);
        await Until.TrueAsync("ids go on", async () => await LastOrderAsync(page) > before + 100);
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Expect(page.Locator("#lamps .out")).ToHaveCountAsync(0);
        await ShowsTheSameAnewAsync(page);
        complaints.None();
    }

    [Fact]
    public async Task Looking_back_shows_what_was_and_what_is_done_there_begins_another_story()
    {
        var (page, complaints) = await OpenAsync($"{Start}&do=kill-1@2,kill-2@18&at=32");
        await Expect(page.Locator("#members .down")).ToHaveCountAsync(2);
        await page.GetByLabel("Speed").SelectOptionAsync("5");
        foreach (var second in new[] { 5, 4, 12 })
        {
            await page.GetByLabel("Look back").FillAsync($"{second}000");
            await Expect(page.Locator("#now")).ToHaveTextAsync($"{second}.000 s");
            await Expect(page.Locator("#members .down")).ToHaveCountAsync(1);
            await page.GetByRole(AriaRole.Button, new() { Name = "Line between 3 and 4" }).FocusAsync();
            await page.Keyboard.PressAsync("Enter");
            await Expect(page).ToHaveURLAsync(new Regex($"-3-4@{second}&at={second}\\.001&"));
            await page.GetByRole(AriaRole.Button, new() { Name = "Play" }).ClickAsync();
            await Until.TrueAsync("it goes on", async () => await SecondsAsync(page) > second + 12);
            await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        }

        await Expect(page.Locator("#members .down")).ToHaveCountAsync(1);
        await Expect(page.Locator("#lamps .out")).ToHaveCountAsync(0);
        await ShowsTheSameAnewAsync(page); // It went on from copies of the members' memory, and this begins with nothing.
        complaints.None();
    }

    [Fact]
    public async Task A_tour_asks_for_a_guess_and_shows_what_happens()
    {
        var (page, complaints) = await OpenAsync(Start);
        await page.GetByLabel("Tours").SelectOptionAsync("A leader dies");
        await page.GetByRole(AriaRole.Button, new() { Name = "Nothing more, until it is back" }).ClickAsync();
        await Expect(page.Locator(".verdict"))
            .ToHaveTextAsync("Not quite. The answer was: “One of the others leads within a moment”.");
        await Expect(page.Locator("#members .leader")).ToHaveAttributeAsync("aria-label", "Member 3, leader in term 2");
        await Expect(page.Locator("#members .down")).ToHaveCountAsync(1);
        await page.Keyboard.PressAsync("Enter"); // The first answer of the next question has the focus.
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Once more" })).ToBeVisibleAsync();
        complaints.None();
    }

    [Theory]
    [MemberData(nameof(BrokenMachines))]
    public async Task A_machine_that_is_broken_on_purpose_puts_out_the_lamp_that_its_tour_names(
        string tour,
        string lamp
    )
    {
        var (page, complaints) = await OpenAsync(Start);
        await page.GetByLabel("Tours").SelectOptionAsync(tour);
        await Expect(page.Locator("#told button").First).ToBeVisibleAsync(new() { Timeout = 600_000 }); // The machine is built first.
        while (await page.GetByRole(AriaRole.Button, new() { Name = "Once more" }).CountAsync() == 0)
        {
            await Expect(page.Locator("#lamps .out")).ToHaveCountAsync(0);
            await page.Locator("#told button").First.ClickAsync();
            await Expect(page.Locator("#told button").First).ToBeVisibleAsync();
        }

        await Expect(page.Locator("#lamps .out")).ToHaveTextAsync(lamp);
        await Expect(page.Locator("#broken")).ToContainTextAsync("broken on purpose");
        complaints.None();
    }

    [Fact]
    public async Task A_line_that_is_drawn_cuts_one_direction()
    {
        var (page, complaints) = await OpenAsync($"{Start}&at=2");
        await Expect(page.Locator("#diagram")).ToBeVisibleAsync();
        var (from, to) = (await CentreAsync(page, 1), await CentreAsync(page, 3));
        await page.Mouse.MoveAsync(from.X, from.Y);
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(to.X, to.Y);
        await page.Mouse.UpAsync();
        await Expect(
                page.GetByRole(
                    AriaRole.Button,
                    new() { Name = "Line between 1 and 3: nothing from 1 reaches 3; join it" }
                )
            )
            .ToHaveCountAsync(1);
        await Expect(page).ToHaveURLAsync(new Regex("do=mute-1-3@2&"));
        complaints.None();
    }

    [Fact]
    public async Task A_space_time_diagram_is_a_file_for_slides()
    {
        var (page, complaints) = await OpenAsync($"{Start}&at=2");
        await Expect(page.Locator("#diagram")).ToBeVisibleAsync();
        var file = await page.RunAndWaitForDownloadAsync(() =>
            page.GetByRole(AriaRole.Button, new() { Name = "Save as SVG" }).ClickAsync()
        );
        var picture = XDocument.Load(await file.PathAsync());
        Assert.Contains(picture.Descendants(), element =>
            element.Name.LocalName == "line" && element.Attribute("marker-end") is not null
        );
        complaints.None();
    }

    [Theory]
    [InlineData("#members=9", "9 members are too few or too many")]
    [InlineData("#do=eat-1@2", "'eat-1' cannot be done")]
    public async Task An_address_that_means_nothing_is_one_line(string address, string line)
    {
        var (page, complaints) = await OpenAsync(address);
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync(line);
        complaints.None();
    }

    /// <summary>The address of a page that stands still brings the same state in another one.</summary>
    private async Task ShowsTheSameAnewAsync(IPage page)
    {
        await Until.TrueAsync("the address names the moment", async () =>
            page.Url.Contains($"&at={await SecondsAsync(page)}&", StringComparison.Ordinal)
        );
        await page.Locator("#members .leader").ClickAsync();
        var state = await page.Locator("#state").InnerTextAsync();
        Assert.Matches("state [0-9a-f-]+ after [0-9]+ commands", state);
        var (again, complaints) = await OpenAsync(new Uri(page.Url).Fragment);
        await Expect(again.Locator("#diagram")).ToBeVisibleAsync(); // The moment is reached.
        await again.Locator("#members .leader").ClickAsync();
        await Expect(again.Locator("#state")).ToHaveTextAsync(state);
        complaints.None();
    }

    private async Task<(IPage Page, Complaints Complaints)> OpenAsync(string address)
    {
        var page = await chromium.NewPageAsync();
        var complaints = new Complaints(page);
        await page.GotoAsync(lab.Address + address);
        return (page, complaints);
    }

    private static async Task<(float X, float Y)> CentreAsync(IPage page, int member)
    {
        var box = (await page.Locator("#members circle").Nth(member - 1).BoundingBoxAsync())!;
        return (box.X + (box.Width / 2), box.Y + (box.Height / 2));
    }

    private static async Task<int> LastOrderAsync(IPage page) =>
        int.Parse(
            OrderId().Match(await page.Locator("#last").InnerTextAsync()).Groups["id"].Value,
            CultureInfo.InvariantCulture
        );

    private static async Task<double> SecondsAsync(IPage page) =>
        double.Parse((await page.Locator("#now").InnerTextAsync()).Split(' ')[0], CultureInfo.InvariantCulture);

    [GeneratedRegex("orders (?<id>[0-9]+)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex OrderId();
}
