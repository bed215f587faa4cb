using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Systems.Tests.Diagrams;

/// <summary>Writes the page as <c>./test diagrams</c> does, and opens it in Chromium without a network.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class DiagramPageTests(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Pictures_in_the_READMEs_are_current()
    {
        (string Example, string Folder)[] pictures =
        [
            ("sequencer", "Sequencer"),
            ("primary", "PrimarySequencer"),
            ("primary-crash", "PrimarySequencer"),
            ("multicast", "PrimarySequencer"),
            ("files-crash", "FileSystem"),
            ("raft-crash", "Labs/Raft"),
            ("chord", "Labs/Chord"),
        ];
        var (page, errors) = await OpenAsync();

        foreach (var (example, folder) in pictures)
        {
            await page.GetByLabel("Run", new() { Exact = true }).SelectOptionAsync(example);
            var download = await page.RunAndWaitForDownloadAsync(() => page.GetByText("Save as SVG").ClickAsync());
            var picture = await File.ReadAllTextAsync(
                await download.PathAsync(),
                TestContext.Current.CancellationToken
            );
            GeneratedFile.AssertUpToDate($"systems/{folder}/{example}.svg", picture);
        }

        errors.AssertNoErrors();
    }

    [Fact]
    public async Task Keyboard_steps_through_a_crash_and_heartbeats_can_be_shown()
    {
        var (page, errors) = await OpenAsync();
        await page.GotoAsync($"{page.Url.Split('#')[0]}#primary-crash");
        var stateOfServer1 = page.Locator("#states td").First;
        await Expect(stateOfServer1).ToHaveTextAsync("Primary, view 1, last ID 0");

        await page.Keyboard.PressAsync("n");
        await Expect(stateOfServer1).ToHaveTextAsync("down");
        await page.Keyboard.PressAsync("ArrowLeft");
        await Expect(stateOfServer1).ToHaveTextAsync("Primary, view 1, last ID 2");
        await page.Keyboard.PressAsync("End");
        await page.ReloadAsync();
        await Expect(page.Locator("#step")).ToContainTextAsync("B gets ID 3");

        await page.GetByLabel("Run", new() { Exact = true }).SelectOptionAsync("raft");
        var heartbeatResponses = page.Locator("#diagram text", new() { HasText = "AppendEntriesResult" });
        await Expect(heartbeatResponses).ToHaveCountAsync(0);
        await page.GetByLabel("Show all heartbeats").CheckAsync();
        await Expect(heartbeatResponses).Not.ToHaveCountAsync(0);
        errors.AssertNoErrors();
    }

    [Fact]
    public async Task Page_shows_a_random_seed_to_its_end()
    {
        var (page, errors) = await OpenAsync("sequencer", "--seed", "4711");

        await page.Keyboard.PressAsync("End");

        await Expect(page.Locator("#step")).ToContainTextAsync("gets ID");
        errors.AssertNoErrors();
    }

    private async Task<(IPage Page, BrowserErrorCollector Errors)> OpenAsync(params string[] arguments)
    {
        var page = await chromium.NewPageAsync(new() { Offline = true });
        var errors = new BrowserErrorCollector(page);
        var path = Path.Combine(_folder.Path, "diagrams.html");
        var simulator = Repository.GetExecutablePath("Ordo.Systems.Simulator", "Ordo.Systems.Simulator");
        await TestChildProcess.RunCheckedAsync(simulator, ["diagrams", "--out", path, .. arguments]);
        await page.GotoAsync(new Uri(path).AbsoluteUri);
        await Expect(page.Locator("#step")).ToContainTextAsync("Step 1 of");
        return (page, errors);
    }
}
