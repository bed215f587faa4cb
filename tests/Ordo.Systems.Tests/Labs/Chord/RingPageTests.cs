using Ordo.Browser;
using Ordo.Systems.Labs.Chord.Core;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Tests the diagram of a running ring in Chromium.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class RingPageTests(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>
{
    [Fact]
    public async Task The_diagram_shows_fingers_a_lookup_and_a_killed_node()
    {
        await using var ring = await InProcessRing.StartAsync(4);
        var web = FreeAddress.Allocate();
        var node = await ring.AddNodeAsync(webPort: web.Port);
        var save = new Operation(OperationKind.Save, "Kazan", "<b>A city</b>");
        await node.ExecuteAsync(save, TestContext.Current.CancellationToken);
        var page = await chromium.NewPageAsync();
        var errors = new BrowserErrorCollector(page);

        await page.GotoAsync($"{web.ToUri()}");
        await Expect(page.Locator("#diagram text")).ToHaveTextAsync(["2", "16", "24", "26", "31"]);
        await Expect(page.Locator("#nodes td:nth-child(3)")).ToHaveTextAsync(["0", "0", "1", "0", "0"]);

        await page.Locator("#nodes button:text-is('24')").ClickAsync();
        await Expect(page.Locator(".hop")).ToHaveCountAsync(4);

        await page.Locator("#search button").ClickAsync();
        await Expect(page.Locator("#result")).ToHaveTextAsync("Key ID: 22. Path: 31 → 16 → 24. Value: <b>A city</b>");

        await ring.KillAsync(ring.Nodes[0]);
        await Expect(page.Locator("#diagram text")).ToHaveTextAsync(["2", "16", "26", "31"]);
        await page.Context.CloseAsync();
        errors.AssertNoErrors();
    }
}
